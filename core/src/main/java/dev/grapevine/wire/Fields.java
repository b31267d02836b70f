package dev.grapevine.wire;

import dev.grapevine.core.Address;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Passes the fields of a message to or from its bytes, so that one description of a layout serves to measure, write and
 * read. Each method takes a value. It returns the same value, or the one that was read instead, which lies in the given
 * range. The length of what follows is checked before any memory is taken for it.
 *
 * <p>Reading and writing are classes of their own. The JVM's compiler can put the code of two classes into a message, but
 * not of three, so measuring belongs to writing.
 */
public abstract sealed class Fields {
    private static final int FIRST_BYTES = 256;
    private static final int MOST_KEPT_BYTES = 1 << 18;

    private @Nullable LinkedHashMap<Object, Integer> known; // numbers of the values written, see once
    private @Nullable List<Object> read; // by number

    /** Reads. */
    public static Fields reader(ByteBuffer from) {
        return new Reading(from);
    }

    /** Writes to a buffer with enough room. */
    public static Fields writer(ByteBuffer to) {
        return new Writing(to, false);
    }

    /** Writes to a buffer that grows, see {@link #toByteArray}. */
    public static Fields growingWriter() {
        return new Writing(ByteBuffer.allocate(FIRST_BYTES), true);
    }

    /** Only counts, see {@link #sizeBytes}. */
    public static Fields sizer() {
        return new Writing(null, false);
    }

    /** Counts the bytes of one message alone. */
    public int sizeOf(Encodable message) {
        int before = sizeBytes();
        known = null;
        message.visitFields(this);
        return sizeBytes() - before;
    }

    /** Whether this reads. */
    public abstract boolean isReading();

    /** The size of all fields so far if this only counts them; if it reads, of everything that there was to read. */
    public abstract int sizeBytes();

    // ---- what was written to the growing buffer

    /** A copy of all bytes. */
    public byte[] toByteArray() {
        return Arrays.copyOf(out(0).array(), position());
    }

    /** All bytes without a copy, valid until the next change. */
    public ByteBuffer asByteBuffer() {
        return ByteBuffer.wrap(out(0).array(), 0, position());
    }

    /** Copies all bytes to another buffer. */
    public void copyTo(ByteBuffer other) {
        other.put(out(0).array(), 0, position());
    }

    /** Removes everything. */
    public void clear() {
        known = null;
        // A single large message must not keep its memory for ever.
        if (out(0).capacity() > MOST_KEPT_BYTES) write(ByteBuffer.allocate(FIRST_BYTES));
        else out(0).clear();
    }

    /** The number of bytes so far. */
    public int position() {
        return out(0).position();
    }

    /** How many values have a number so far, see {@link #interned}. */
    public int internedCount() {
        return known == null ? 0 : known.size();
    }

    /** Removes everything that was written after these two numbers were read. */
    public void truncate(int position, int knownBefore) {
        out(0).position(position);
        while (known != null && known.size() > knownBefore) known.pollLastEntry();
    }

    /** The buffer to write to. It gets room for {@code more} bytes if it grows. */
    ByteBuffer out(int more) {
        throw new IllegalStateException("this does not write");
    }

    void write(ByteBuffer other) {
        throw new IllegalStateException("this does not write");
    }

    // ---- checks

    /** What a reader throws for bad bytes before its position. */
    public MalformedPacketException malformed(Reason reason) {
        return new MalformedPacketException(reason, 0);
    }

    /** Refuses what was read if it does not fit together. */
    public void check(boolean fits) {
        if (!fits && isReading()) throw malformed(Reason.BAD_VALUE);
    }

    /** Refuses bytes that end before {@code bytes} more. Called before memory is taken for them. */
    public void require(long bytes) {}

    /** Whether more fields follow at the end of a message. */
    public boolean hasMore(boolean value) {
        return value;
    }

    // ---- numbers

    /** One byte. */
    public abstract int u8(int value, int min, int max);

    /** One byte. */
    public int u8(int value) {
        return u8(value, 0, 255);
    }

    /** One byte, 0 or 1. */
    public boolean flag(boolean value) {
        return u8(value ? 1 : 0, 0, 1) == 1;
    }

    /** The place of a constant, one byte. */
    public <E extends Enum<E>> E enumValue(E value, List<E> all) {
        return all.get(u8(value.ordinal(), 0, all.size() - 1));
    }

    /** Two bytes. */
    public short i16(short value) {
        return (short) (u8(value >>> 8 & 0xFF, 0, 255) << 8 | u8(value & 0xFF, 0, 255));
    }

    /** Four bytes. */
    public abstract int i32(int value);

    /** Six bytes, unsigned. */
    public long u48(long value) {
        return (i16((short) (value >>> 32)) & 0xFFFFL) << 32 | i32((int) value) & 0xFFFF_FFFFL;
    }

    /** Eight bytes. */
    public abstract long i64(long value);

    /** Eight bytes, at most this far from 0. */
    public double f64(double value, double most) {
        double passed = Double.longBitsToDouble(i64(Double.doubleToLongBits(value)));
        check(Math.abs(passed) <= most);
        return passed;
    }

    /** A varint. */
    public abstract long varint(long value, long min, long max);

    /** A varint. */
    public int varint(int value, int min, int max) {
        return (int) varint((long) value, min, max);
    }

    /** A varint of up to 63 bits. */
    public long varint(long value) {
        return varint(value, 0, Long.MAX_VALUE);
    }

    /** A varint in zigzag form, so that small negative numbers are short too. */
    public long signed(long value) {
        varint(value << 1 ^ value >> 63, 0, Long.MAX_VALUE);
        return value;
    }

    // ---- texts, bytes and addresses

    /** A text after its length in bytes. */
    public abstract String string(String value, int minBytes, int maxBytes);

    /** Bytes after their number. */
    public byte[] bytes(byte[] value, int maxBytes) {
        return raw(value, varint(value.length, 0, maxBytes));
    }

    /** Bytes whose number the reader knows. */
    public abstract byte[] raw(byte[] value, int length);

    /** The bytes between position and limit, which stay there. */
    public void copyRemaining(ByteBuffer value) {
        int length = value.remaining();
        ByteBuffer out = out(length);
        out.put(out.position(), value, value.position(), length).position(out.position() + length);
    }

    /** An address. */
    public abstract Address address(Address value);

    /** An address to which a node can send. */
    public Address reachable(Address value) {
        Address passed = address(value);
        check(passed.port() != 0 && !passed.isWildcard());
        return passed;
    }

    // ---- several values

    /** The number of values that follow, each of {@code leastBytes} or more. */
    public int count(int value, int max, int leastBytes) {
        int count = varint(value, 0, max);
        require((long) count * leastBytes);
        return count;
    }

    /** Four bytes for each number. */
    public int[] ints(int[] values, int count) {
        require(4L * count);
        int[] passed = !isReading() ? values : new int[count];
        for (int i = 0; i < count; i++) passed[i] = i32(passed[i]);
        return passed;
    }

    /** Their number, and six bytes for each. */
    public long[] ids(long[] values, int max) {
        int count = count(values.length, max, 6);
        long[] passed = !isReading() ? values : new long[count];
        for (int i = 0; i < count; i++) passed[i] = u48(passed[i]);
        return passed;
    }

    /** Their number, and eight bytes for each. */
    public long[] longs(long[] values, int max) {
        int count = count(values.length, max, 8);
        long[] passed = !isReading() ? values : new long[count];
        for (int i = 0; i < count; i++) passed[i] = i64(passed[i]);
        return passed;
    }

    /** A value that travels in full once, and later by its number. */
    @SuppressWarnings("unchecked") // the numbers of one message stand for values of one type
    public <T> T interned(T value, UnaryOperator<T> fully) {
        if (isReading()) {
            if (read == null) read = new ArrayList<>(2);
            int number = varint(0, 0, read.size());
            if (number < read.size()) return (T) read.get(number);
            T next = fully.apply(value);
            read.add(next);
            return next;
        }
        if (known == null) known = new LinkedHashMap<>(4);
        int next = known.size();
        Integer number = known.putIfAbsent(value, next);
        varint(number == null ? next : number, 0, next);
        return number == null ? fully.apply(value) : value;
    }

    /** A list of a length that is known at its end. */
    public <T> List<T> terminatedList(List<T> values, T example, UnaryOperator<T> each) {
        List<T> passed = new ArrayList<>();
        while (flag(passed.size() < values.size()))
            passed.add(each.apply(!isReading() ? values.get(passed.size()) : example));
        return passed;
    }

    /** A list, with {@code each} for one value; {@code example} is passed to it when this reads. */
    public <T> List<T> list(List<T> values, int max, int leastBytes, T example, BiFunction<T, Fields, T> each) {
        int count = count(values.size(), max, leastBytes);
        List<T> passed = !isReading() ? values : new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            T next = each.apply(!isReading() ? values.get(i) : example, this);
            if (isReading()) passed.add(next);
        }
        return passed;
    }

    /** A list of values that describe themselves; {@code example} reads the next one. */
    @SuppressWarnings("unchecked") // a value returns one of its own type
    public <T extends Encodable> List<T> list(List<T> values, int max, int leastBytes, T example) {
        int count = count(values.size(), max, leastBytes);
        if (!isReading()) {
            for (int i = 0; i < count; i++) values.get(i).visitFields(this);
            return values;
        }
        List<T> read = new ArrayList<>(count);
        for (int i = 0; i < count; i++) read.add((T) example.visitFields(this));
        return read;
    }

    /** A list whose values depend on the one before; the first one follows the {@code example}. */
    public <T> List<T> deltaList(List<T> values, int max, int leastBytes, T example, BinaryOperator<T> each) {
        int count = count(values.size(), max, leastBytes);
        List<T> passed = !isReading() ? values : new ArrayList<>(count);
        T before = example;
        for (int i = 0; i < count; i++) {
            T next = each.apply(!isReading() ? values.get(i) : example, before);
            if (isReading()) passed.add(next);
            before = !isReading() ? values.get(i) : next;
        }
        return passed;
    }

    /** Texts by key, in ascending order of the keys, so that equal maps have equal bytes. No key is empty. */
    public Map<String, String> stringMap(Map<String, String> values, int max, int maxBytes) {
        int count = count(values.size(), max, 2);
        if (!isReading()) {
            for (Map.Entry<String, String> each : values.entrySet()) {
                string(each.getKey(), 1, maxBytes);
                string(each.getValue(), 0, maxBytes);
            }
            return values;
        }
        TreeMap<String, String> read = new TreeMap<>();
        for (int i = 0; i < count; i++) {
            String key = string("", 1, maxBytes);
            check(read.isEmpty() || read.lastKey().compareTo(key) < 0);
            read.put(key, string("", 0, maxBytes));
        }
        return read;
    }

    /**
     * The class of a value: its place among the examples, counted from 1. Returns the value, or the example of what
     * follows. The caller passes the fields of that.
     */
    public <T> T typeTag(T value, List<? extends T> examples) {
        if (isReading()) return examples.get(u8(1, 1, examples.size()) - 1);
        u8(typeTagOf(value, examples));
        return value;
    }

    /** The place of the value's class among the examples, counted from 1. */
    public static int typeTagOf(Object value, List<?> examples) {
        int kind = 0;
        while (examples.get(kind).getClass() != value.getClass()) kind++;
        return kind + 1;
    }

    private static final class Reading extends Fields {
        private final ByteBuffer from;
        private final int sizeBytes;

        Reading(ByteBuffer from) {
            this.from = from;
            sizeBytes = from.remaining();
        }

        @Override
        public boolean isReading() {
            return true;
        }

        @Override
        public int sizeBytes() {
            return sizeBytes;
        }

        @Override
        public MalformedPacketException malformed(Reason reason) {
            return new MalformedPacketException(reason, from.position());
        }

        @Override
        public void require(long bytes) {
            Wire.require(from, bytes);
        }

        @Override
        public boolean hasMore(boolean value) {
            return from.hasRemaining();
        }

        @Override
        public int u8(int value, int min, int max) {
            int read = Wire.u8(from);
            check(read >= min && read <= max);
            return read;
        }

        @Override
        public int i32(int value) {
            return Wire.i32(from);
        }

        @Override
        public long i64(long value) {
            return Wire.i64(from);
        }

        @Override
        public long varint(long value, long min, long max) {
            long read = Wire.varint(from, max);
            check(read >= min);
            return read;
        }

        @Override
        public long signed(long value) {
            long zigzag = Wire.varint(from);
            return zigzag >>> 1 ^ -(zigzag & 1);
        }

        @Override
        public String string(String value, int minBytes, int maxBytes) {
            int start = from.position();
            String read = Wire.string(from, maxBytes);
            check(from.position() - start > minBytes);
            return read;
        }

        @Override
        public byte[] raw(byte[] value, int length) {
            Wire.require(from, length);
            byte[] read = new byte[length];
            from.get(read);
            return read;
        }

        @Override
        public Address address(Address value) {
            return Wire.address(from);
        }
    }

    /** Writes, or only counts if there is no buffer. */
    private static final class Writing extends Fields {
        private final boolean grows;
        private @Nullable ByteBuffer to;
        private int sizeBytes;

        Writing(@Nullable ByteBuffer to, boolean grows) {
            this.to = to;
            this.grows = grows;
        }

        @Override
        public boolean isReading() {
            return false;
        }

        @Override
        public int sizeBytes() {
            return sizeBytes;
        }

        @Override
        void write(ByteBuffer other) {
            to = other;
        }

        @Override
        ByteBuffer out(int more) {
            ByteBuffer out = to;
            if (out == null) throw new IllegalStateException("this does not write");
            if (grows && out.remaining() < more) {
                int size = Math.max(out.capacity() * 2, out.position() + more);
                to = out = ByteBuffer.allocate(size).put(out.flip());
            }
            return out;
        }

        @Override
        public int u8(int value, int min, int max) {
            if (to == null) sizeBytes++;
            else out(1).put((byte) value);
            return value;
        }

        @Override
        public int i32(int value) {
            if (to == null) sizeBytes += 4;
            else out(4).putInt(value);
            return value;
        }

        @Override
        public long i64(long value) {
            if (to == null) sizeBytes += 8;
            else out(8).putLong(value);
            return value;
        }

        @Override
        public long varint(long value, long min, long max) {
            if (to == null) sizeBytes += Wire.varintSize(value);
            else Wire.putVarint(out(Wire.MAX_VARINT_BYTES), value);
            return value;
        }

        @Override
        public String string(String value, int minBytes, int maxBytes) {
            if (to == null) sizeBytes += Wire.stringSize(value);
            else Wire.putString(out(grows ? Wire.MAX_VARINT_BYTES + 3 * value.length() : 0), value);
            return value;
        }

        @Override
        public byte[] raw(byte[] value, int length) {
            if (to == null) sizeBytes += length;
            else out(length).put(value);
            return value;
        }

        @Override
        public Address address(Address value) {
            if (to == null) sizeBytes += Wire.addressSize(value);
            else Wire.putAddress(out(19), value);
            return value;
        }
    }
}
