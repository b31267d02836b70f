package dev.grapevine.wire;

import dev.grapevine.core.Address;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A bidirectional codec: one description of a message's layout serves to measure, write and read it. Each method takes
 * a value and returns it unchanged when writing, or returns the decoded, range-checked value when reading. Lengths are
 * checked before anything is allocated.
 *
 * <p>Where all three subclasses occur, the JIT calls their methods, instead of inlining them into every field of a message. That
 * costs a few nanoseconds a field, and saves a new JVM much compiling.
 */
public abstract sealed class Fields {
    private static final int INITIAL_BYTES = 256;
    private static final int MAX_RETAINED_BYTES = 1 << 18;

    private @Nullable LinkedHashMap<Object, Integer> internedIndexes; // index of each value written; see interned
    private @Nullable List<Object> internedValues; // by index

    /** Returns a reader of {@code from}. */
    public static Fields reader(ByteBuffer from) {
        return new Reader(from);
    }

    /** Returns a writer to a buffer that has enough room. */
    public static Fields writer(ByteBuffer to) {
        return new Writer(to, false);
    }

    /** Returns a writer to a growing buffer; see {@link #toByteArray}. */
    public static Fields growingWriter() {
        return new Writer(ByteBuffer.allocate(INITIAL_BYTES), true);
    }

    /** Returns a writer that only counts bytes; see {@link #sizeBytes}. */
    public static Fields sizer() {
        return new Sizer();
    }

    /** Returns the encoded size of one message. */
    public int sizeOf(Encodable message) {
        int previous = sizeBytes();
        internedIndexes = null;
        message.visitFields(this);
        return sizeBytes() - previous;
    }

    public abstract boolean isReading();

    /** Returns the bytes counted so far or, for a reader, the size of its whole input. */
    public abstract int sizeBytes();

    // ---- growing writers

    /** Returns a copy of the bytes written. */
    public byte[] toByteArray() {
        return Arrays.copyOf(out(0).array(), position());
    }

    /** Returns a view of the bytes written, valid until the next change. */
    public ByteBuffer asByteBuffer() {
        return ByteBuffer.wrap(out(0).array(), 0, position());
    }

    /** Copies all bytes to another buffer. */
    public void copyTo(ByteBuffer other) {
        other.put(out(0).array(), 0, position());
    }

    /** Resets the writer. */
    public void clear() {
        clear(MAX_RETAINED_BYTES);
    }

    /** Resets the writer, and frees its buffer if that is larger than this. */
    public void clear(int maxRetainedBytes) {
        internedIndexes = null;
        if (out(0).capacity() > maxRetainedBytes) setBuffer(ByteBuffer.allocate(INITIAL_BYTES));
        else out(0).clear();
    }

    /** Returns the number of bytes so far. */
    public int position() {
        return out(0).position();
    }

    /** Returns the number of values {@linkplain #interned interned} so far. */
    public int internedCount() {
        return internedIndexes == null ? 0 : internedIndexes.size();
    }

    /** Rolls back to an earlier {@link #position} and {@link #internedCount}. */
    public void truncate(int position, int internedCount) {
        out(0).position(position);
        while (internedIndexes != null && internedIndexes.size() > internedCount) internedIndexes.pollLastEntry();
    }

    /** Returns the output buffer, grown to hold {@code neededBytes} more if this is a growing writer. */
    ByteBuffer out(int neededBytes) {
        throw new IllegalStateException("not a writer");
    }

    void setBuffer(ByteBuffer other) {
        throw new IllegalStateException("not a writer");
    }

    // ---- checks

    /** Returns the exception for malformed input before the current position. */
    public MalformedPacketException malformed(Reason reason) {
        return new MalformedPacketException(reason, 0);
    }

    /** Throws if this is a reader and the decoded values are not {@code valid}. */
    public void check(boolean valid) {
        if (!valid && isReading()) throw malformed(Reason.BAD_VALUE);
    }

    /** Throws if this is a reader with fewer than {@code bytes} remaining. Call it before allocating. */
    public void require(long bytes) {}

    /** Returns whether optional trailing fields follow: {@code value} when writing. */
    public boolean hasMore(boolean value) {
        return value;
    }

    // ---- numbers

    /** Visits one byte. */
    public abstract int u8(int value, int min, int max);

    /** Visits one byte. */
    public int u8(int value) {
        return u8(value, 0, 255);
    }

    /** Visits a boolean as one byte. */
    public boolean flag(boolean value) {
        return u8(value ? 1 : 0, 0, 1) == 1;
    }

    /** Visits an enum constant as its ordinal in one byte. An unknown one makes the message {@linkplain #readKnown unknown}. */
    public <E extends Enum<E>> E enumValue(E value, List<E> all) {
        return known(u8(value.ordinal()), all);
    }

    /** Visits an enum constant, and reads those of a later release as {@code fallback}. */
    public <E extends Enum<E>> E enumValue(E value, List<E> all, E fallback) {
        int ordinal = u8(value.ordinal());
        return ordinal < all.size() ? all.get(ordinal) : fallback;
    }

    private <T> T known(int index, List<T> all) {
        if (index >= all.size()) throw malformed(Reason.UNKNOWN_VERSION);
        return all.get(index);
    }

    /** Decodes a message; returns null if it has a type tag or an enum constant of a later release. */
    public static <T> @Nullable T readKnown(Supplier<@Nullable T> decoder) {
        try {
            return decoder.get();
        } catch (MalformedPacketException e) {
            if (e.reason() != Reason.UNKNOWN_VERSION) throw e;
            return null;
        }
    }

    /** Visits two bytes. */
    public short i16(short value) {
        return (short) (u8(value >>> 8 & 0xFF, 0, 255) << 8 | u8(value & 0xFF, 0, 255));
    }

    /** Visits four bytes. */
    public abstract int i32(int value);

    /** Visits six bytes, unsigned. */
    public long u48(long value) {
        return (i16((short) (value >>> 32)) & 0xFFFFL) << 32 | i32((int) value) & 0xFFFF_FFFFL;
    }

    /** Visits eight bytes. */
    public abstract long i64(long value);

    /** Visits a double whose magnitude is at most {@code maxMagnitude}. */
    public double f64(double value, double maxMagnitude) {
        double visited = Double.longBitsToDouble(i64(Double.doubleToLongBits(value)));
        check(Math.abs(visited) <= maxMagnitude);
        return visited;
    }

    /** Visits a varint. */
    public abstract long varint(long value, long min, long max);

    /** Visits a varint. */
    public int varint(int value, int min, int max) {
        return (int) varint((long) value, min, max);
    }

    /** Visits a varint of up to 63 bits. */
    public long varint(long value) {
        return varint(value, 0, Long.MAX_VALUE);
    }

    /** Visits a zigzag varint, in which small negative numbers are short too. */
    public long signed(long value) {
        varint(value << 1 ^ value >> 63, 0, Long.MAX_VALUE);
        return value;
    }

    // ---- strings, bytes and addresses

    /** Visits a length-prefixed UTF-8 string. */
    public abstract String string(String value, int minBytes, int maxBytes);

    /** Visits a length-prefixed byte array. */
    public byte[] bytes(byte[] value, int maxBytes) {
        return raw(value, varint(value.length, 0, maxBytes));
    }

    /** Visits a byte array whose length the reader already knows. */
    public abstract byte[] raw(byte[] value, int length);

    /** Writes the remaining bytes of {@code value} without consuming them. */
    public void copyRemaining(ByteBuffer value) {
        int length = value.remaining();
        ByteBuffer out = out(length);
        out.put(out.position(), value, value.position(), length).position(out.position() + length);
    }

    /** Visits an address. */
    public abstract Address address(Address value);

    /** Visits an address that can be sent to: neither a wildcard nor port 0. */
    public Address reachable(Address value) {
        Address visited = address(value);
        check(visited.port() != 0 && !visited.isWildcard());
        return visited;
    }

    // ---- collections

    /** Visits the count of the following elements, each of which takes at least {@code minBytes}. */
    public int count(int value, int max, int minBytes) {
        int count = varint(value, 0, max);
        require((long) count * minBytes);
        return count;
    }

    /** Visits {@code count} ints of four bytes each. */
    public int[] ints(int[] values, int count) {
        require(4L * count);
        int[] visited = !isReading() ? values : new int[count];
        for (int i = 0; i < count; i++) visited[i] = i32(visited[i]);
        return visited;
    }

    /** Visits a count-prefixed array of 48-bit ids. */
    public long[] ids(long[] values, int max) {
        int count = count(values.length, max, 6);
        long[] visited = !isReading() ? values : new long[count];
        for (int i = 0; i < count; i++) visited[i] = u48(visited[i]);
        return visited;
    }

    /** Visits a count-prefixed array of longs. */
    public long[] longs(long[] values, int max) {
        int count = count(values.length, max, 8);
        long[] visited = !isReading() ? values : new long[count];
        for (int i = 0; i < count; i++) visited[i] = i64(visited[i]);
        return visited;
    }

    /** Visits a set of numbers below {@code limit}, run-length encoded. */
    public BitSet runs(BitSet value, int limit) {
        BitSet visited = isReading() ? new BitSet() : value;
        for (int end = 0; ; ) {
            int next = value.nextSetBit(end);
            int length = varint(next < 0 ? 0 : value.nextClearBit(next) - next, 0, limit - end);
            if (length == 0) return visited;
            end += varint(next - end, 0, limit - end - length) + length;
            if (isReading()) visited.set(end - length, end);
        }
    }

    /** Visits a value that is encoded in full the first time and as a back-reference after that. */
    @SuppressWarnings("unchecked") // all interned values of one message have the same type
    public <T> T interned(T value, BiFunction<T, Fields, T> codec) {
        if (isReading()) {
            if (internedValues == null) internedValues = new ArrayList<>(2);
            int number = varint(0, 0, internedValues.size());
            if (number < internedValues.size()) return (T) internedValues.get(number);
            T next = codec.apply(value, this);
            internedValues.add(next);
            return next;
        }
        if (internedIndexes == null) internedIndexes = new LinkedHashMap<>(4);
        int next = internedIndexes.size();
        Integer number = internedIndexes.putIfAbsent(value, next);
        varint(number == null ? next : number, 0, next);
        return number == null ? codec.apply(value, this) : value;
    }

    /** Visits a list whose length is not known in advance: each element is preceded by a flag. */
    public <T> List<T> terminatedList(List<T> values, T prototype, UnaryOperator<T> element) {
        List<T> visited = new ArrayList<>();
        while (flag(visited.size() < values.size()))
            visited.add(element.apply(!isReading() ? values.get(visited.size()) : prototype));
        return visited;
    }

    /** Visits a count-prefixed list. When reading, {@code element} is called with {@code prototype}. */
    public <T> List<T> list(List<T> values, int max, int minBytes, T prototype, BiFunction<T, Fields, T> element) {
        int count = count(values.size(), max, minBytes);
        List<T> visited = !isReading() ? values : new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            T next = element.apply(!isReading() ? values.get(i) : prototype, this);
            if (isReading()) visited.add(next);
        }
        return visited;
    }

    /** Visits a count-prefixed list of {@link Encodable} values; {@code prototype} decodes them. */
    @SuppressWarnings("unchecked") // visitFields returns the receiver's own type
    public <T extends Encodable> List<T> list(List<T> values, int max, int minBytes, T prototype) {
        int count = count(values.size(), max, minBytes);
        if (!isReading()) {
            for (int i = 0; i < count; i++) values.get(i).visitFields(this);
            return values;
        }
        List<T> read = new ArrayList<>(count);
        for (int i = 0; i < count; i++) read.add((T) prototype.visitFields(this));
        return read;
    }

    /** Visits a delta-encoded list: each element depends on its predecessor, and the first on {@code prototype}. */
    public <T> List<T> deltaList(List<T> values, int max, int minBytes, T prototype, BinaryOperator<T> element) {
        int count = count(values.size(), max, minBytes);
        List<T> visited = !isReading() ? values : new ArrayList<>(count);
        T previous = prototype;
        for (int i = 0; i < count; i++) {
            T next = element.apply(!isReading() ? values.get(i) : prototype, previous);
            if (isReading()) visited.add(next);
            previous = !isReading() ? values.get(i) : next;
        }
        return visited;
    }

    /** Visits a string map in ascending key order, which makes the encoding canonical. Keys must not be empty. */
    public Map<String, String> stringMap(Map<String, String> values, int max, int maxBytes) {
        int count = count(values.size(), max, 2);
        if (count == 0) return Map.of();
        if (!isReading()) {
            for (Map.Entry<String, String> entry : values.entrySet()) {
                string(entry.getKey(), 1, maxBytes);
                string(entry.getValue(), 0, maxBytes);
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
     * Visits the type tag of a value: the 1-based index of its class among {@code prototypes}. Returns the value or,
     * when reading, the matching prototype. The caller then visits its fields.
     */
    public <T> T typeTag(T value, List<? extends T> prototypes) {
        if (isReading()) return known(u8(1, 1, 255) - 1, prototypes);
        u8(typeTagOf(value, prototypes));
        return value;
    }

    /** Returns the 1-based index of the value's class among {@code prototypes}. */
    public static int typeTagOf(Object value, List<?> prototypes) {
        int index = 0;
        while (prototypes.get(index).getClass() != value.getClass()) index++;
        return index + 1;
    }

    private static final class Reader extends Fields {
        private final ByteBuffer from;
        private final int sizeBytes;

        Reader(ByteBuffer from) {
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

    private static final class Writer extends Fields {
        private final boolean grows;
        private ByteBuffer to;

        Writer(ByteBuffer to, boolean grows) {
            this.to = to;
            this.grows = grows;
        }

        @Override
        public boolean isReading() {
            return false;
        }

        @Override
        public int sizeBytes() {
            return 0;
        }

        @Override
        void setBuffer(ByteBuffer other) {
            to = other;
        }

        @Override
        ByteBuffer out(int neededBytes) {
            if (grows && to.remaining() < neededBytes) grow(neededBytes);
            return to;
        }

        private void grow(int neededBytes) {
            int spareBytes = neededBytes / 8; // more fields follow a large one
            to = ByteBuffer.allocate(Math.max(to.capacity() * 2, to.position() + neededBytes + spareBytes))
                    .put(to.flip());
        }

        @Override
        public int u8(int value, int min, int max) {
            out(1).put((byte) value);
            return value;
        }

        @Override
        public int i32(int value) {
            out(4).putInt(value);
            return value;
        }

        @Override
        public long i64(long value) {
            out(8).putLong(value);
            return value;
        }

        @Override
        public long varint(long value, long min, long max) {
            Wire.putVarint(out(Wire.MAX_VARINT_BYTES), value);
            return value;
        }

        @Override
        public String string(String value, int minBytes, int maxBytes) {
            Wire.putString(out(Wire.MAX_VARINT_BYTES + 3 * value.length()), value);
            return value;
        }

        @Override
        public byte[] raw(byte[] value, int length) {
            out(length).put(value);
            return value;
        }

        @Override
        public Address address(Address value) {
            Wire.putAddress(out(19), value);
            return value;
        }
    }

    private static final class Sizer extends Fields {
        private int sizeBytes;

        @Override
        public boolean isReading() {
            return false;
        }

        @Override
        public int sizeBytes() {
            return sizeBytes;
        }

        @Override
        public int u8(int value, int min, int max) {
            sizeBytes++;
            return value;
        }

        @Override
        public int i32(int value) {
            sizeBytes += 4;
            return value;
        }

        @Override
        public long i64(long value) {
            sizeBytes += 8;
            return value;
        }

        @Override
        public long varint(long value, long min, long max) {
            sizeBytes += Wire.varintSize(value);
            return value;
        }

        @Override
        public String string(String value, int minBytes, int maxBytes) {
            sizeBytes += Wire.stringSize(value);
            return value;
        }

        @Override
        public byte[] raw(byte[] value, int length) {
            sizeBytes += length;
            return value;
        }

        @Override
        public Address address(Address value) {
            sizeBytes += Wire.addressSize(value);
            return value;
        }
    }
}
