package dev.grapevine.redis.engine;

import java.nio.charset.StandardCharsets;
import java.util.BitSet;

/** Maps keys to hash slots, and formats slot ranges. */
public final class Slots {
    public static final int COUNT = 16_384;

    private static final int POLYNOMIAL = 0x1021;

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
        String text = new String(key, StandardCharsets.ISO_8859_1); // one char per byte
        int from = text.indexOf('{');
        int to = from < 0 ? -1 : text.indexOf('}', from + 1);
        String hashed = to > from + 1 ? text.substring(from + 1, to) : text;
        int crc = 0;
        for (int i = 0; i < hashed.length(); i++) {
            crc ^= hashed.charAt(i) << 8;
            for (int bit = 0; bit < 8; bit++) crc = (crc & 0x8000) == 0 ? crc << 1 : crc << 1 ^ POLYNOMIAL;
        }
        return (crc & 0xFFFF) % COUNT;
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
