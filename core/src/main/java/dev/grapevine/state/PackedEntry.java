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
 * exists only in memory, so nothing is validated. Run ids and timestamps take eight bytes; other numbers are varints.
 * <ol>
 * <li>The name: twice its length, plus one if it is not Latin-1 and so has two bytes per character; the characters.
 * <li>The value of the {@linkplain Entry#latest latest} sibling, which is all that most reads need. A value is its size
 *     plus one, or 0 for a delete or none, and its bytes.
 * <li>The version vector: its size, and the run id and version of each origin.
 * <li>The siblings: their number and the index of the latest; for each, the index of its origin in the vector, its
 *     version, its timestamp and, except for the latest, its value.
 * </ol>
 */
final class PackedEntry {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final int MAX_NUMBER_BYTES = 9;

    private final byte[] bytes;
    private int position;

    private PackedEntry(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Returns whether the entry has no large value, and the key and the vector tell all that its origins need. */
    static boolean canPack(StateKey key, Entry entry) {
        VersionVector vector = entry.context();
        for (int i = 0; i < vector.size(); i++) if (!vector.origin(i).node().equals(key.owner())) return false;
        List<Sibling> siblings = entry.siblings();
        for (int i = 0; i < siblings.size(); i++)
            if (vector.indexOf(siblings.get(i).origin()) < 0) return false;
        return entry.isSmall();
    }

    /** Packs an entry for which {@link #canPack} holds. */
    static byte[] pack(String name, Entry entry) {
        VersionVector vector = entry.context();
        List<Sibling> siblings = entry.siblings();
        int maxBytes = 2 * name.length() + MAX_NUMBER_BYTES * (2 + 2 * vector.size() + 4 * siblings.size());
        for (int i = 0; i < siblings.size(); i++)
            maxBytes += siblings.get(i).value().size();
        PackedEntry out = new PackedEntry(new byte[maxBytes]);
        out.writeName(name);
        int latest = siblings.isEmpty() ? 0 : entry.latestIndex();
        out.writeValue(siblings.isEmpty() ? Value.DELETED : siblings.get(latest).value());
        out.writeVarint(vector.size());
        for (int i = 0; i < vector.size(); i++) {
            out.writeLong(vector.origin(i).runId());
            out.writeVarint(vector.version(i));
        }
        out.writeVarint(siblings.size());
        out.writeVarint(latest);
        for (int i = 0; i < siblings.size(); i++) {
            Sibling sibling = siblings.get(i);
            out.writeVarint(vector.indexOf(sibling.origin()));
            out.writeVarint(sibling.version());
            out.writeLong(sibling.timestamp());
            if (i != latest) out.writeValue(sibling.value());
        }
        return Arrays.copyOf(out.bytes, out.position);
    }

    static boolean hasName(byte[] packed, String name) {
        PackedEntry in = new PackedEntry(packed);
        int header = in.readInt();
        if (header / 2 != name.length()) return false;
        for (int i = 0; i < name.length(); i++) if (in.nameChar(header, i) != name.charAt(i)) return false;
        return true;
    }

    static String name(byte[] packed) {
        PackedEntry in = new PackedEntry(packed);
        int header = in.readInt();
        if (!isWide(header)) return new String(packed, in.position, header / 2, StandardCharsets.ISO_8859_1);
        char[] name = new char[header / 2];
        for (int i = 0; i < name.length; i++) name[i] = in.nameChar(header, i);
        return new String(name);
    }

    /** Returns a copy of the latest value; null if the entry {@linkplain Entry#hasValue has none}. */
    static byte @Nullable [] latestValue(byte[] packed) {
        PackedEntry in = new PackedEntry(packed);
        in.skipName();
        return in.readBytes();
    }

    /** Unpacks the entry of a key with this {@linkplain StateKey#owner owner}. */
    static Entry entry(byte[] packed, String owner) {
        PackedEntry in = new PackedEntry(packed);
        in.skipName();
        Value latestValue = in.readValue();
        Origin[] origins = new Origin[in.readInt()];
        long[] versions = new long[origins.length];
        for (int i = 0; i < origins.length; i++) {
            long runId = in.readLong();
            origins[i] = owner.isEmpty() ? Origin.writer(runId) : new Origin(owner, runId, false);
            versions[i] = in.readVarint();
        }
        Sibling[] siblings = new Sibling[in.readInt()];
        int latest = in.readInt();
        for (int i = 0; i < siblings.length; i++)
            siblings[i] = new Sibling(
                    origins[in.readInt()], in.readVarint(), in.readLong(), i == latest ? latestValue : in.readValue());
        return new Entry(new VersionVector(origins, versions), List.of(siblings));
    }

    private void writeName(String name) {
        boolean isWide = false;
        for (int i = 0; i < name.length(); i++) isWide |= name.charAt(i) > 0xFF;
        writeVarint(2L * name.length() + (isWide ? 1 : 0));
        for (int i = 0; i < name.length(); i++) {
            if (isWide) bytes[position++] = (byte) (name.charAt(i) >>> 8);
            bytes[position++] = (byte) name.charAt(i);
        }
    }

    private static boolean isWide(int nameHeader) {
        return (nameHeader & 1) != 0;
    }

    /** Returns a character of the name that starts at the current position. */
    private char nameChar(int header, int index) {
        if (!isWide(header)) return (char) (bytes[position + index] & 0xFF);
        return (char) (bytes[position + 2 * index] << 8 | bytes[position + 2 * index + 1] & 0xFF);
    }

    private void skipName() {
        int header = readInt();
        position += header / 2 * (isWide(header) ? 2 : 1);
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
