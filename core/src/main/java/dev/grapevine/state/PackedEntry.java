package dev.grapevine.state;

import java.util.Arrays;
import java.util.List;

/**
 * Packs an entry and its key's name into one array, which takes a quarter of the memory of their objects. The format
 * exists only in memory, so nothing is validated. All numbers are varints:
 * <ul>
 * <li>the length of the name, and its UTF-16 units;
 * <li>the size of the version vector, and the run id and version of each origin;
 * <li>the number of siblings, and for each the index of its origin in the vector, its version, its timestamp, the size
 *     of its value plus one (0 for a delete), and the value.
 * </ul>
 */
final class PackedEntry {
    private static final int MAX_VARINT_BYTES = 10;

    private final byte[] bytes;
    private int position;

    private PackedEntry(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Returns whether the entry has no large value, and the key and the vector tell all that its origins need. */
    static boolean canPack(StateKey key, Entry entry) {
        VersionVector vector = entry.context();
        for (int i = 0; i < vector.size(); i++) if (!vector.origin(i).node().equals(key.owner())) return false;
        for (Sibling sibling : entry.siblings()) if (vector.indexOf(sibling.origin()) < 0) return false;
        return entry.isSmall();
    }

    /** Packs an entry for which {@link #canPack} holds. */
    static byte[] pack(String name, Entry entry) {
        VersionVector vector = entry.context();
        int maxBytes = 3 * name.length() + MAX_VARINT_BYTES * (3 + 2 * vector.size());
        for (Sibling sibling : entry.siblings())
            maxBytes += 4 * MAX_VARINT_BYTES + sibling.value().size();
        PackedEntry out = new PackedEntry(new byte[maxBytes]);
        out.write(name.length());
        for (int i = 0; i < name.length(); i++) out.write(name.charAt(i));
        out.write(vector.size());
        for (int i = 0; i < vector.size(); i++) {
            out.write(vector.origin(i).runId());
            out.write(vector.version(i));
        }
        out.write(entry.siblings().size());
        for (Sibling sibling : entry.siblings()) {
            out.write(vector.indexOf(sibling.origin()));
            out.write(sibling.version());
            out.write(sibling.timestamp());
            out.write(sibling.value());
        }
        return Arrays.copyOf(out.bytes, out.position);
    }

    static boolean hasName(byte[] packed, String name) {
        PackedEntry in = new PackedEntry(packed);
        if (in.read() != name.length()) return false;
        for (int i = 0; i < name.length(); i++) if (in.read() != name.charAt(i)) return false;
        return true;
    }

    static String name(byte[] packed) {
        PackedEntry in = new PackedEntry(packed);
        char[] name = new char[(int) in.read()];
        for (int i = 0; i < name.length; i++) name[i] = (char) in.read();
        return new String(name);
    }

    /** Unpacks the entry of a key with this {@linkplain StateKey#owner owner}. */
    static Entry entry(byte[] packed, String owner) {
        PackedEntry in = new PackedEntry(packed);
        for (long left = in.read(); left > 0; left--) in.read(); // the name
        Origin[] origins = new Origin[(int) in.read()];
        long[] versions = new long[origins.length];
        for (int i = 0; i < origins.length; i++) {
            origins[i] = owner.isEmpty() ? Origin.writer(in.read()) : new Origin(owner, in.read(), false);
            versions[i] = in.read();
        }
        Sibling[] siblings = new Sibling[(int) in.read()];
        for (int i = 0; i < siblings.length; i++)
            siblings[i] = new Sibling(origins[(int) in.read()], in.read(), in.read(), in.readValue());
        return new Entry(new VersionVector(origins, versions), List.of(siblings));
    }

    private void write(long number) {
        for (; number >>> 7 != 0; number >>>= 7) bytes[position++] = (byte) (number | 0x80);
        bytes[position++] = (byte) number;
    }

    private long read() {
        long number = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = bytes[position++];
            number |= (next & 0x7FL) << shift;
            if (next >= 0) return number;
        }
    }

    private void write(Value value) {
        write(value.isDelete() ? 0 : value.size() + 1);
        System.arraycopy(value.bytes(), 0, bytes, position, value.size());
        position += value.size();
    }

    private Value readValue() {
        int size = (int) read() - 1;
        if (size < 0) return Value.DELETED;
        position += size;
        return Value.of(Arrays.copyOfRange(bytes, position - size, position));
    }
}
