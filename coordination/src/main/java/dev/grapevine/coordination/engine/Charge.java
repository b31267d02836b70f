package dev.grapevine.coordination.engine;

import dev.grapevine.ring.Slots;
import dev.grapevine.wire.Fields;
import java.time.Duration;

/**
 * A request for tokens. It carries its limit, so the bucket's owner needs no configuration.
 *
 * @param key a hash of the limiter's name and the application's key
 */
public record Charge(long key, long nanosPerToken, long capacity, long tokens) {
    /** The longest time in which an empty bucket fills: ten years. */
    public static final long MAX_REFILL_NANOS = Duration.ofDays(3_650).toNanos();

    long capacityNanos() {
        return capacity * nanosPerToken;
    }

    static int slotOf(long key) {
        return (int) key & Slots.COUNT - 1;
    }

    Charge visitFields(Fields f) {
        Charge visited = new Charge(
                f.i64(key), f.varint(nanosPerToken, 1, MAX_REFILL_NANOS), f.varint(capacity), f.varint(tokens));
        f.check(visited.capacity <= MAX_REFILL_NANOS / visited.nanosPerToken
                && visited.tokens >= 1
                && visited.tokens <= visited.capacity);
        return visited;
    }
}
