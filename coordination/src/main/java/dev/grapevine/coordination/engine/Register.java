package dev.grapevine.coordination.engine;

import dev.grapevine.membership.Member;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.function.BiFunction;

/**
 * One version of a small value that only the holder of a lock writes. The higher fencing token wins, and then the later write.
 *
 * @param timeToLiveNanos from now on; 0 if there is no value
 */
@SuppressWarnings("ArrayRecordComponent") // never compared or changed
public record Register(String key, long token, long sequence, String writer, byte[] value, long timeToLiveNanos)
        implements Encodable {
    /** A hundred years, which stands for no expiry. */
    public static final long FOREVER_NANOS = Duration.ofDays(36_500).toNanos();

    private static final int MAX_VALUE_BYTES = 16_384;

    /** Returns the version of a register that was never written. */
    public static Register absent(String key) {
        return new Register(key, 0, 0, "", new byte[0], 0);
    }

    boolean exists() {
        return sequence > 0;
    }

    boolean isNewerThan(Register other) {
        return token == other.token ? sequence > other.sequence : token > other.token;
    }

    /** Returns the next version. It wins even if tokens have started anew, after a full stop with a clock that was set back. */
    Register next(Acquisition lock, String member, byte[] nextValue, long nanos) {
        return new Register(
                key, Math.max(token, lock.token), sequence + 1, member, nextValue, Math.min(nanos, FOREVER_NANOS));
    }

    Register withTimeToLive(long nanos) {
        return new Register(key, token, sequence, writer, value, nanos);
    }

    /** Decodes the value. Returns {@code absent} if there is none, or an invalid one from a peer. */
    <T> T decode(T absent, BiFunction<T, Fields, T> decoder) {
        try {
            return value.length == 0 ? absent : decoder.apply(absent, Fields.reader(ByteBuffer.wrap(value)));
        } catch (MalformedPacketException e) {
            return absent;
        }
    }

    /** Returns the bytes of a value. */
    public static byte[] encode(Encodable value) {
        Fields out = Fields.growingWriter();
        value.visitFields(out);
        return out.toByteArray();
    }

    @Override
    public Register visitFields(Fields f) {
        return new Register(
                GroupMessage.key(key, f),
                f.varint(token),
                f.varint(sequence, 0, Long.MAX_VALUE / 2),
                f.string(writer, 1, Member.MAX_NAME_BYTES),
                f.bytes(value, MAX_VALUE_BYTES),
                f.varint(timeToLiveNanos, 0, FOREVER_NANOS));
    }
}
