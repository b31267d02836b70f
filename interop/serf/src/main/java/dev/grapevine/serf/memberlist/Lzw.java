package dev.grapevine.serf.memberlist;

import dev.grapevine.serf.msgpack.MalformedMessageException;
import java.util.Arrays;

/**
 * The LZW of GIF: least significant bit first, literals of 8 bits, codes of 9 to 12 bits. Writes the same bytes as Go's
 * compress/lzw, which peers use. One object compresses one thing at a time.
 */
public final class Lzw {
    private static final int CLEAR = 256;
    private static final int END = 257;
    private static final int MAX_WIDTH = 12;
    private static final int LAST_CODE = (1 << MAX_WIDTH) - 1;
    private static final int MAX_SLOT_BITS = 14; // four times the codes: probes stay short
    private static final int NO_CODE = -1;

    private int[] table = {}; // key << 12 | code, 0 when free: no entry has code 0
    private int slotBits; // how much of it is in use: a packet of a few hundred bytes need not empty all of it
    private byte[] out = new byte[512];
    private int size;
    private long bits;
    private int bitCount;
    private int width;
    private int next;
    private int limit;
    private byte[] in = {};
    private int at;
    private int end;
    private int current; // the code of what was read and not written yet

    public Lzw() {}

    public byte[] compress(byte[] in, int from, int count) {
        begin(in, from, count);
        while (goOn(count)) continue;
        return packed();
    }

    void begin(byte[] bytes, int from, int count) {
        size = 0;
        bits = 0;
        bitCount = 0;
        slotBits = Math.clamp(34 - Integer.numberOfLeadingZeros(count), 4, MAX_SLOT_BITS);
        if (table.length < 1 << slotBits) table = new int[1 << slotBits];
        reset();
        emit(CLEAR);
        in = bytes;
        at = from;
        end = from + count;
        current = count == 0 ? NO_CODE : in[at++] & 0xFF;
    }

    /** Compresses up to {@code most} bytes more; false once there are none. */
    boolean goOn(int most) {
        for (int stop = (int) Math.min(end, (long) at + most); at < stop; at++) {
            int literal = in[at] & 0xFF;
            int key = current << 8 | literal;
            int slot = slot(key);
            if (table[slot] != 0) {
                current = table[slot] & LAST_CODE;
                continue;
            }
            emit(current);
            current = literal;
            if (step()) table[slot] = key << MAX_WIDTH | next;
        }
        return at < end;
    }

    byte[] packed() {
        if (current != NO_CODE) {
            emit(current);
            step();
        }
        emit(END);
        while (bitCount > 0) flushByte();
        return Arrays.copyOf(out, size);
    }

    private void reset() {
        Arrays.fill(table, 0, 1 << slotBits, 0);
        width = 9;
        next = END;
        limit = 512;
    }

    /** Moves on to the next code; false if the dictionary was full and has been emptied. */
    private boolean step() {
        next++;
        if (next == limit) {
            width++;
            limit <<= 1;
        }
        if (next < LAST_CODE) return true;
        emit(CLEAR);
        reset();
        return false;
    }

    private int slot(int key) {
        int slot = (key * 0x9E37_79B1) >>> 32 - slotBits;
        while (table[slot] != 0 && table[slot] >>> MAX_WIDTH != key) slot = slot + 1 & (1 << slotBits) - 1;
        return slot;
    }

    private void emit(int code) {
        bits |= (long) code << bitCount;
        bitCount += width;
        while (bitCount >= 8) flushByte();
    }

    private void flushByte() {
        if (size == out.length) out = Arrays.copyOf(out, size * 2);
        out[size++] = (byte) bits;
        bits >>>= 8;
        bitCount = Math.max(0, bitCount - 8);
    }

    /**
     * Reverses {@link #compress}. The input may be hostile.
     *
     * @param maxBytes the largest allowed result
     * @throws MalformedMessageException if the codes are invalid, end too early, or expand to more than
     *     {@code maxBytes}
     */
    public static byte[] decompress(byte[] in, int from, int count, int maxBytes) {
        Unpacking unpacking = new Unpacking(in, from, count, maxBytes);
        while (unpacking.goOn(maxBytes)) continue;
        return unpacking.unpacked();
    }

    /** One decompression, done in steps. */
    static final class Unpacking {
        private final byte[] in;
        private final int from;
        private final int end;
        private final int maxBytes;
        // Entry e is the word before it plus one byte. Both stand in the output already, so a start and a length
        // describe it.
        private final int[] start;
        private final int[] length;
        private byte[] out;
        private int size;
        private int width = 9;
        private int hi = END;
        private int lastStart = NO_CODE;
        private int lastLength;
        private int at;
        private int bits;
        private int bitCount;

        Unpacking(byte[] in, int from, int count, int maxBytes) {
            this.in = in;
            this.from = from;
            this.at = from;
            this.end = from + count;
            this.maxBytes = maxBytes;
            int codes = (int) Math.min(LAST_CODE + 1, END + 2 + count * 8L / 9); // so many bytes define no more codes
            this.start = new int[codes];
            this.length = new int[codes];
            this.out = new byte[Math.max(16, (int) Math.min(maxBytes, count * 3L))];
        }

        byte[] unpacked() {
            return Arrays.copyOf(out, size);
        }

        /** Goes on for about {@code most} bytes of the result; false at its end. */
        boolean goOn(int most) {
            for (long stop = (long) size + most; size <= stop; ) {
                int code = code();
                if (code == END) return false;
                if (code == CLEAR) {
                    width = 9;
                    hi = END;
                    lastStart = NO_CODE;
                } else word(code);
            }
            return true;
        }

        private int code() {
            while (bitCount < width) {
                if (at == end) throw new MalformedMessageException("LZW data ends without an end code", end - from);
                bits |= (in[at++] & 0xFF) << bitCount;
                bitCount += 8;
            }
            int code = bits & (1 << width) - 1;
            bits >>>= width;
            bitCount -= width;
            return code;
        }

        private void word(int code) {
            if (code > hi) throw new MalformedMessageException("LZW code " + code + " above " + hi, at - from);
            boolean fresh = code == hi && lastStart != NO_CODE;
            int wordStart = fresh ? lastStart : start[code];
            int wordLength = code < CLEAR ? 1 : fresh ? lastLength + 1 : length[code];
            if (wordLength > maxBytes - size)
                throw new MalformedMessageException("LZW output above " + maxBytes + " bytes", at - from);
            if (wordLength > out.length - size)
                out = Arrays.copyOf(out, (int) Math.min(maxBytes, Math.max(size + (long) wordLength, 2L * out.length)));
            int here = size;
            if (code < CLEAR) out[size++] = (byte) code;
            // Byte by byte: a fresh word ends with its own first byte.
            else for (int i = 0; i < wordLength; i++) out[size++] = out[wordStart + i];
            if (lastStart != NO_CODE) {
                start[hi] = lastStart;
                length[hi] = lastLength + 1;
            }
            lastStart = here;
            lastLength = wordLength;
            if (++hi < 1 << width) return;
            if (width < MAX_WIDTH) width++;
            else {
                hi = LAST_CODE;
                lastStart = NO_CODE;
            }
        }
    }
}
