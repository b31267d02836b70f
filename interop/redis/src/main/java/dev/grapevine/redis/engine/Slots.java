package dev.grapevine.redis.engine;

import java.nio.charset.StandardCharsets;
import java.util.BitSet;

/** Maps keys to hash slots, and formats slot ranges. */
public final class Slots {
    public static final int COUNT = 16_384;

    private static final int POLYNOMIAL = 0x1021;
    private static final int[] CRC = new int[256];

    static {
        for (int i = 0; i < CRC.length; i++) {
            int crc = i << 8;
            for (int bit = 0; bit < 8; bit++) crc = (crc & 0x8000) == 0 ? crc << 1 : crc << 1 ^ POLYNOMIAL;
            CRC[i] = crc & 0xFFFF;
        }
    }

    private Slots() {}

    /** Returns the slot of a UTF-8 key. */
    public static int of(String key) {
        return of(key.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns the slot of a key: its CRC-16/XMODEM modulo the slot count. If the key has a hash tag in braces, only the
     * first tag is hashed.
     */
    public static int of(byte[] key) {
        int from = indexOf(key, '{', 0);
        int to = from < 0 ? -1 : indexOf(key, '}', from + 1);
        boolean tagged = to > from + 1;
        int crc = 0;
        for (int i = tagged ? from + 1 : 0; i < (tagged ? to : key.length); i++)
            crc = (crc << 8 ^ CRC[(crc >>> 8 ^ key[i]) & 0xFF]) & 0xFFFF;
        return crc % COUNT;
    }

    private static int indexOf(byte[] key, char wanted, int from) {
        for (int i = from; i < key.length; i++) if (key[i] == wanted) return i;
        return -1;
    }

    /** Formats ranges as in {@code CLUSTER NODES}: {@code 0-5460 7000}. */
    public static String text(BitSet slots) {
        StringBuilder text = new StringBuilder();
        for (int from = slots.nextSetBit(0); from >= 0; ) {
            int end = slots.nextClearBit(from);
            if (!text.isEmpty()) text.append(' ');
            text.append(from);
            if (end - 1 > from) text.append('-').append(end - 1);
            from = slots.nextSetBit(end);
        }
        return text.toString();
    }

    /**
     * Adds a range such as {@code 7000} or {@code 0-5460}.
     *
     * @throws IllegalArgumentException if it is invalid
     */
    public static void add(String range, BitSet to) {
        String[] ends = range.split("-", 2);
        int from = Integer.parseInt(ends[0]);
        int last = Integer.parseInt(ends[ends.length - 1]);
        if (from < 0 || last < from || last >= COUNT)
            throw new IllegalArgumentException("invalid slot range: " + range);
        to.set(from, last + 1);
    }
}
