package dev.grapevine.spring;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The attributes, the timeout and the time of creation of a session: a state-based CRDT with one LWW register for each. So requests that change
 * different attributes lose neither, and all changes of one request arrive together. Immutable.
 *
 * <p>It is stored as the byte 1, and then for each register the length and the UTF-8 of its name, its timestamp in 8 bytes, and the
 * length and the bytes of its value. A length has 4 bytes, and is -1 for a removed value. Numbers are big-endian.
 */
final class SessionData {
    private static final byte FORMAT = 1;
    private static final String ATTRIBUTE = "a"; // before the name of each
    private static final String CREATED = "created";
    private static final String TIMEOUT = "timeout";

    /** {@code value} is null if it was removed. */
    @SuppressWarnings("ArrayRecordComponent") // compared by newer, and never changed
    private record Register(long millis, byte @Nullable [] value) {
        Register newer(Register other) {
            int order =
                    millis == other.millis ? Arrays.compare(value, other.value) : Long.compare(millis, other.millis);
            return order >= 0 ? this : other;
        }
    }

    private final SortedMap<String, Register> registers;

    private SessionData(SortedMap<String, Register> registers) {
        this.registers = registers;
    }

    static SessionData create(Duration timeout, long nowMillis) {
        return merge(List.of()).with(CREATED, bytesOf(nowMillis), nowMillis).withTimeout(timeout, nowMillis);
    }

    /** Merges the siblings of a multi-value map. One that is malformed, or in a later format, counts as empty. */
    static SessionData merge(List<byte[]> siblings) {
        SortedMap<String, Register> merged = new TreeMap<>();
        for (byte[] sibling : siblings)
            decode(ByteBuffer.wrap(sibling)).forEach((name, register) -> merged.merge(name, register, Register::newer));
        return new SessionData(merged);
    }

    private static Map<String, Register> decode(ByteBuffer from) {
        Map<String, Register> registers = new HashMap<>();
        try {
            if (from.get() != FORMAT) return Map.of();
            while (from.hasRemaining()) {
                byte[] name = readBytes(from);
                if (name == null) return Map.of();
                registers.put(new String(name, StandardCharsets.UTF_8), new Register(from.getLong(), readBytes(from)));
            }
            return registers;
        } catch (BufferUnderflowException e) {
            return Map.of();
        }
    }

    private static byte @Nullable [] readBytes(ByteBuffer from) {
        int length = from.getInt();
        if (length < 0) return null;
        if (length > from.remaining()) throw new BufferUnderflowException();
        byte[] bytes = new byte[length];
        from.get(bytes);
        return bytes;
    }

    /** Returns the stored form, without the removals that are older than {@code oldestMillis}. */
    byte[] encode(long oldestMillis) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeByte(FORMAT);
            for (Map.Entry<String, Register> entry : registers.entrySet()) {
                Register register = entry.getValue();
                if (register.value == null && register.millis < oldestMillis) continue;
                writeBytes(out, entry.getKey().getBytes(StandardCharsets.UTF_8));
                out.writeLong(register.millis);
                writeBytes(out, register.value);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private static void writeBytes(DataOutputStream out, byte @Nullable [] value) throws IOException {
        out.writeInt(value == null ? -1 : value.length);
        if (value != null) out.write(value);
    }

    Set<String> attributeNames() {
        Set<String> names = new TreeSet<>();
        registers.forEach((name, register) -> {
            if (name.startsWith(ATTRIBUTE) && register.value != null) names.add(name.substring(ATTRIBUTE.length()));
        });
        return names;
    }

    byte @Nullable [] attribute(String name) {
        return get(ATTRIBUTE + name);
    }

    /** Returns the time without access after which the session expires; negative for never. */
    Duration timeout() {
        return Duration.ofMillis(getLong(TIMEOUT));
    }

    long createdMillis() {
        return getLong(CREATED);
    }

    private long getLong(String name) {
        byte[] value = get(name);
        return value == null || value.length != Long.BYTES
                ? 0
                : ByteBuffer.wrap(value).getLong();
    }

    private static byte[] bytesOf(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }

    /** Returns this object if the attribute has that value already. A null value removes it. */
    SessionData withAttribute(String name, byte @Nullable [] value, long nowMillis) {
        return with(ATTRIBUTE + name, value, nowMillis);
    }

    SessionData withTimeout(Duration timeout, long nowMillis) {
        return with(TIMEOUT, bytesOf(timeout.toMillis()), nowMillis);
    }

    private byte @Nullable [] get(String name) {
        Register register = registers.get(name);
        return register == null ? null : register.value;
    }

    private SessionData with(String name, byte @Nullable [] value, long nowMillis) {
        if (Arrays.equals(get(name), value)) return this;
        SortedMap<String, Register> changed = new TreeMap<>(registers);
        // It wins against the value that it replaces, even if that came from a clock that is ahead.
        changed.merge(
                name,
                new Register(nowMillis, value),
                (old, next) -> new Register(Math.max(nowMillis, old.millis + 1), value));
        return new SessionData(changed);
    }
}
