package dev.grapevine.agent.health;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A monotonic clock that stands still while the process is paused: a service cannot be blamed for the time in which the
 * agent took no heartbeats and ran no checks. It must be read several times per second, since a longer gap is a pause.
 */
final class AwakeClock {
    private static final long MAX_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(750);

    private final LongSupplier source;
    private long lastNanos;
    private long awakeNanos;
    private long pauses;

    AwakeClock(LongSupplier source) {
        this.source = source;
        this.lastNanos = source.getAsLong();
    }

    synchronized long nowNanos() {
        long gapNanos = source.getAsLong() - lastNanos;
        lastNanos += gapNanos;
        if (gapNanos > MAX_GAP_NANOS) pauses++;
        else awakeNanos += gapNanos;
        return awakeNanos;
    }

    /** Returns the number of pauses so far. */
    synchronized long pauses() {
        nowNanos();
        return pauses;
    }
}
