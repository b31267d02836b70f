package dev.grapevine.state;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Packs an entry and its key's name into one array, which takes a quarter of the memory of their objects. The format
 * exists only in memory, so nothing is validated. Run ids take eight bytes; other numbers are varints.
 * <ol>
 * <li>The name: its size in two bytes, with {@link #WIDE} if it is UTF-16 instead of Latin-1, and its characters.
 * <li>The value of the {@linkplain Entry#latest latest} sibling, which is all that most reads need. A value is its size
 *     plus one, or 0 for a delete or none, and its bytes.
 * <li>The size of the version vector plus one, or {@link #ONE_WRITE} if the entry has no other history than its one sibling. Then the
 *     run id and version of each origin.
 * <li>Except for one write: the number of siblings, and the index of the latest.
 * <li>For each sibling, except for one write, the index of its origin in the vector and its version. Then its timestamp in two parts,
 *     its deadline as the distance from that, and, except for the latest, its value.
 * </ol>
 */
final class PackedEntry {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final int WIDE = 0x8000;
    private static final int ONE_WRITE = 0;
    private static final int MAX_NUMBER_BYTES = 9;
    private static final long DISTANCE_MASK = 2 * Sibling.MAX_DEADLINE_MILLIS - 1; // a negative one wraps around
    private static final int MAX_VALUE_BYTES = 1024; // beyond it, packing copies much and saves little

    private final byte[] bytes;
    private int position;

    /** Creates a cursor that starts after the name. */
    private PackedEntry(byte[] bytes) {
        this.bytes = bytes;
        this.position = nameEnd(bytes);
    }

    /** Returns whether the entry has no large or expired value, and the key and the vector tell all that its origins need. */
    static boolean canPack(StateKey key, Entry entry) {
        if (entry.hasExpiredSibling() || entry.valueBytes() > MAX_VALUE_BYTES) return false;
        VersionVector vector = entry.context();
        for (int i = 0; i < vector.size(); i++) if (!vector.origin(i).node().equals(key.owner())) return false;
        List<Sibling> siblings = entry.siblings();
        for (int i = 0; i < siblings.size(); i++)
            if (vector.indexOf(siblings.get(i).origin()) < 0) return false;
        return true;
    }

    /** Packs an entry for which {@link #canPack} holds. */
    static byte[] pack(String name, Entry entry) {
        VersionVector vector = entry.context();
        List<Sibling> siblings = entry.siblings();
        byte[] packedName = packName(name);
        int maxBytes = packedName.length
                + MAX_NUMBER_BYTES * (2 + 2 * vector.size() + 5 * siblings.size())
                + (int) entry.valueBytes();
        boolean isOneWrite = vector.size() == 1
                && siblings.size() == 1
                && siblings.getFirst().version() == vector.version(0);
        PackedEntry out = new PackedEntry(Arrays.copyOf(packedName, maxBytes));
        int latest = siblings.isEmpty() ? 0 : entry.latestIndex();
        out.writeValue(siblings.isEmpty() ? Value.DELETED : siblings.get(latest).value());
        out.writeVarint(isOneWrite ? ONE_WRITE : vector.size() + 1);
        for (int i = 0; i < vector.size(); i++) {
            out.writeLong(vector.origin(i).runId());
            out.writeVarint(vector.version(i));
        }
        if (!isOneWrite) {
            out.writeVarint(siblings.size());
            out.writeVarint(latest);
        }
        for (int i = 0; i < siblings.size(); i++) {
            Sibling sibling = siblings.get(i);
            if (!isOneWrite) {
                out.writeVarint(vector.indexOf(sibling.origin()));
                out.writeVarint(sibling.version());
            }
            long millis = HybridClock.millisOf(sibling.timestamp());
            out.writeVarint(millis);
            out.writeVarint(sibling.timestamp() - HybridClock.timestampOf(millis));
            out.writeVarint(sibling.hasDeadline() ? 1 + ((sibling.deadlineMillis() - millis) & DISTANCE_MASK) : 0);
            if (i != latest) out.writeValue(sibling.value());
        }
        return Arrays.copyOf(out.bytes, out.position);
    }

    /** Returns the bytes with which the packed entries of a name begin, and those of no other name. */
    static byte[] packName(String name) {
        int length = name.length();
        byte[] packed = new byte[Character.BYTES + length];
        int allBits = 0;
        for (int i = 0; i < length; i++) {
            allBits |= name.charAt(i);
            packed[Character.BYTES + i] = (byte) name.charAt(i);
        }
        if (allBits > 0xFF) {
            packed = new byte[Character.BYTES * (1 + length)];
            for (int i = 0; i < length; i++) setChar(packed, 1 + i, name.charAt(i));
        }
        setChar(packed, 0, allBits > 0xFF ? WIDE | 2 * length : length);
        return packed;
    }

    static boolean hasName(byte[] packed, byte[] packedName) {
        int length = packedName.length;
        return packed.length >= length && Arrays.equals(packed, 0, length, packedName, 0, length);
    }

    static String name(byte[] packed) {
        int size = nameEnd(packed) - Character.BYTES;
        if (charAt(packed, 0) < WIDE) return new String(packed, Character.BYTES, size, StandardCharsets.ISO_8859_1);
        char[] name = new char[size / Character.BYTES]; // a charset would replace unpaired surrogates
        for (int i = 0; i < name.length; i++) name[i] = charAt(packed, 1 + i);
        return new String(name);
    }

    /** Returns whether there is a {@link #latestValue}. */
    static boolean hasValue(byte[] packed) {
        return packed[nameEnd(packed)] != 0;
    }

    /** Returns a copy of the latest value; null if the entry {@linkplain Entry#hasValue has none}. */
    static byte @Nullable [] latestValue(byte[] packed) {
        return new PackedEntry(packed).readBytes();
    }

    /** Unpacks the entry of a key with this {@linkplain StateKey#owner owner}. */
    static Entry entry(byte[] packed, String owner) {
        PackedEntry in = new PackedEntry(packed);
        Value latestValue = in.readValue();
        int shape = in.readInt();
        boolean isOneWrite = shape == ONE_WRITE;
        Origin[] origins = new Origin[isOneWrite ? 1 : shape - 1];
        long[] versions = new long[origins.length];
        for (int i = 0; i < origins.length; i++) {
            long runId = in.readLong();
            origins[i] = owner.isEmpty() ? Origin.writer(runId) : new Origin(owner, runId, false);
            versions[i] = in.readVarint();
        }
        Sibling[] siblings = new Sibling[isOneWrite ? 1 : in.readInt()];
        int latest = isOneWrite ? 0 : in.readInt();
        for (int i = 0; i < siblings.length; i++) {
            Origin origin = origins[isOneWrite ? 0 : in.readInt()];
            long version = isOneWrite ? versions[0] : in.readVarint();
            long millis = in.readVarint();
            long timestamp = HybridClock.timestampOf(millis) + in.readVarint();
            long distance = in.readVarint();
            long deadlineMillis = distance == 0 ? 0 : (millis + distance - 1) & DISTANCE_MASK;
            siblings[i] = new Sibling(
                    origin, version, timestamp, i == latest ? latestValue : in.readValue(), deadlineMillis, false);
        }
        return new Entry(new VersionVector(origins, versions), List.of(siblings));
    }

    private static int nameEnd(byte[] packed) {
        return Character.BYTES + (charAt(packed, 0) & ~WIDE);
    }

    private static char charAt(byte[] packed, int index) {
        return (char) (packed[2 * index] & 0xFF | packed[2 * index + 1] << 8);
    }

    private static void setChar(byte[] packed, int index, int value) {
        packed[2 * index] = (byte) value;
        packed[2 * index + 1] = (byte) (value >> 8);
    }

    private void writeValue(Value value) {
        writeVarint(value.isDelete() ? 0 : value.size() + 1);
        System.arraycopy(value.bytes(), 0, bytes, position, value.size());
        position += value.size();
    }

    private Value readValue() {
        byte[] value = readBytes();
        return value == null ? Value.DELETED : Value.of(value);
    }

    private byte @Nullable [] readBytes() {
        int size = readInt() - 1;
        if (size < 0) return null;
        position += size;
        return Arrays.copyOfRange(bytes, position - size, position);
    }

    private void writeLong(long number) {
        LONGS.set(bytes, position, number);
        position += Long.BYTES;
    }

    private long readLong() {
        position += Long.BYTES;
        return (long) LONGS.get(bytes, position - Long.BYTES);
    }

    private void writeVarint(long number) {
        for (; number >= 0x80; number >>>= 7) bytes[position++] = (byte) (number | 0x80);
        bytes[position++] = (byte) number;
    }

    private long readVarint() {
        long number = 0;
        int shift = 0;
        for (; bytes[position] < 0; shift += 7) number |= (bytes[position++] & 0x7FL) << shift;
        return number | (long) bytes[position++] << shift;
    }

    private int readInt() {
        return (int) readVarint();
    }
}
