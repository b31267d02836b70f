package dev.grapevine.serf.memberlist;

import dev.grapevine.serf.msgpack.MalformedMessageException;
import java.util.Arrays;

/**
 * LZW as used in GIF: least significant bit first, 8-bit literals, codes of 9 to 12 bits. The output is identical to
 * that of Go's compress/lzw, which peers use. An instance runs one compression at a time.
 */
public final class Lzw {
    private static final int CLEAR = 256;
    private static final int END = 257;
    private static final int MAX_WIDTH = 12;
    private static final int LAST_CODE = (1 << MAX_WIDTH) - 1;
    private static final int MAX_SLOT_BITS = 14; // load factor 1/4 keeps probe sequences short
    private static final int NO_CODE = -1;

    private int[] table = {}; // key << 12 | code; 0 marks a free slot
    private int slotBits; // log2 of the slots in use, so that a small packet need not clear the whole table
    private byte[] out = new byte[512];
    private int size;
    private long bits;
    private int bitCount;
    private int width;
    private int next;
    private int limit;
    private byte[] in = {};
    private int position;
    private int end;
    private int current; // code of the input that has been read but not yet emitted

    public Lzw() {}

    public byte[] compress(byte[] in, int from, int count) {
        begin(in, from, count);
        while (advance(count)) continue;
        return finish();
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
        position = from;
        end = from + count;
        current = count == 0 ? NO_CODE : in[position++] & 0xFF;
    }

    /** Compresses up to {@code maxStepBytes} more bytes and returns whether input remains. */
    boolean advance(int maxStepBytes) {
        for (int stop = (int) Math.min(end, (long) position + maxStepBytes); position < stop; position++) {
            int literal = in[position] & 0xFF;
            int key = current << 8 | literal;
            int slot = slot(key);
            if (table[slot] != 0) {
                current = table[slot] & LAST_CODE;
                continue;
            }
            emit(current);
            current = literal;
            if (nextCode()) table[slot] = key << MAX_WIDTH | next;
        }
        return position < end;
    }

    byte[] finish() {
        if (current != NO_CODE) {
            emit(current);
            nextCode();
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

    /** Advances to the next code. Returns false if the dictionary was full and has been reset. */
    private boolean nextCode() {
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
     * Reverses {@link #compress}. The input is untrusted.
     *
     * @param maxBytes the maximum size of the output
     * @throws MalformedMessageException if the codes are invalid, truncated, or expand beyond {@code maxBytes}
     */
    public static byte[] decompress(byte[] in, int from, int count, int maxBytes) {
        Decompressor decompressor = new Decompressor(in, from, count, maxBytes);
        while (decompressor.advance(maxBytes)) continue;
        return decompressor.result();
    }

    /** An incremental decompression. */
    static final class Decompressor {
        private final byte[] in;
        private final int from;
        private final int end;
        private final int maxBytes;
        // A dictionary entry is the previous sequence plus one byte. Both are already in the output, so an offset and a
        // length describe it.
        private final int[] start;
        private final int[] length;
        private byte[] out;
        private int size;
        private int width = 9;
        private int hi = END;
        private int lastStart = NO_CODE;
        private int lastLength;
        private int position;
        private int bits;
        private int bitCount;

        Decompressor(byte[] in, int from, int count, int maxBytes) {
            this.in = in;
            this.from = from;
            this.position = from;
            this.end = from + count;
            this.maxBytes = maxBytes;
            int codes = (int) Math.min(LAST_CODE + 1, END + 2 + count * 8L / 9); // upper bound for this input size
            this.start = new int[codes];
            this.length = new int[codes];
            this.out = new byte[Math.max(16, (int) Math.min(maxBytes, count * 3L))];
        }

        byte[] result() {
            return Arrays.copyOf(out, size);
        }

        /** Produces about {@code maxStepBytes} more bytes and returns whether input remains. */
        boolean advance(int maxStepBytes) {
            for (long stop = (long) size + maxStepBytes; size <= stop; ) {
                int code = readCode();
                if (code == END) return false;
                if (code == CLEAR) {
                    width = 9;
                    hi = END;
                    lastStart = NO_CODE;
                } else expand(code);
            }
            return true;
        }

        private int readCode() {
            while (bitCount < width) {
                if (position == end)
                    throw new MalformedMessageException("LZW data ends without an end code", end - from);
                bits |= (in[position++] & 0xFF) << bitCount;
                bitCount += 8;
            }
            int code = bits & (1 << width) - 1;
            bits >>>= width;
            bitCount -= width;
            return code;
        }

        private void expand(int code) {
            if (code > hi) throw new MalformedMessageException("LZW code " + code + " above " + hi, position - from);
            boolean selfReferential = code == hi && lastStart != NO_CODE;
            int sequenceStart = selfReferential ? lastStart : start[code];
            int sequenceLength = code < CLEAR ? 1 : selfReferential ? lastLength + 1 : length[code];
            if (sequenceLength > maxBytes - size)
                throw new MalformedMessageException("LZW output above " + maxBytes + " bytes", position - from);
            if (sequenceLength > out.length - size)
                out = Arrays.copyOf(out, (int)
                        Math.min(maxBytes, Math.max(size + (long) sequenceLength, 2L * out.length)));
            int outputStart = size;
            if (code < CLEAR) out[size++] = (byte) code;
            // Copy byte by byte: the source may overlap the destination.
            else for (int i = 0; i < sequenceLength; i++) out[size++] = out[sequenceStart + i];
            if (lastStart != NO_CODE) {
                start[hi] = lastStart;
                length[hi] = lastLength + 1;
            }
            lastStart = outputStart;
            lastLength = sequenceLength;
            if (++hi < 1 << width) return;
            if (width < MAX_WIDTH) width++;
            else {
                hi = LAST_CODE;
                lastStart = NO_CODE;
            }
        }
    }
}
