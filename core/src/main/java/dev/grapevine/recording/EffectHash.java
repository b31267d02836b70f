package dev.grapevine.recording;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;

/**
 * Hashes effects to 64 bits, covering their type and all addresses, numbers, strings and bytes. If an event or result
 * contains an unsupported value, only what precedes that value is hashed. Not thread-safe.
 */
public final class EffectHash {
    private final ValueWriter values = new ValueWriter();
    private final Fields written = Fields.growingWriter();

    /** Returns the hash of an effect. Does not move its buffers. */
    public long of(Effect effect) {
        return switch (effect) {
            case Effect.SendDatagram(Address to, ByteBuffer packet) -> ContentHash.of(address(to), packet);
            case Effect.WriteStream(long stream, ByteBuffer bytes) -> ContentHash.of(ContentHash.mix(3, stream), bytes);
            default -> value(effect);
        };
    }

    private static long address(Address address) {
        return ContentHash.mix(ContentHash.mix(ContentHash.mix(1, address.high()), address.low()), address.port());
    }

    private long value(Effect effect) {
        written.clear();
        try {
            values.write(effect, written);
        } catch (UnsupportedValueException e) {
            // Hash what was written before that value, which includes the enclosing classes.
        }
        return ContentHash.of(written.asByteBuffer());
    }
}
