package dev.grapevine.serf;

import dev.grapevine.core.Address;
import org.jspecify.annotations.Nullable;

/**
 * The timers of a node. Those that an agent needs in its first seconds have their equality written out. Otherwise the
 * JVM generates it at each start, which took a quarter of that time.
 */
sealed interface Timer {
    /** Timers that exist once. */
    enum Only implements Timer {
        PROBE,
        GOSSIP,
        PUSH_PULL,
        REAP,
        RECONNECT,
        LOOK_AT_QUEUES,
        SNAPSHOT_CLOCK,
        FLUSH_MEMBERS,
        FLUSH_USER_EVENTS,
        LEAVE_STEP,
        ISOLATION,
        NAME_RETRY
    }

    /** The purpose of a {@link Numbered} timer: a probe, a forwarded probe, a stream, or a broadcast. */
    enum Kind {
        PROBE_TIMEOUT,
        PROBE_END,
        FORWARD_TIMEOUT,
        STREAM_DEADLINE,
        BROADCAST_TIMEOUT;

        Timer of(long number) {
            return new Numbered(this, number);
        }
    }

    record Numbered(Kind kind, long number) implements Timer {
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Numbered same && same.kind == kind && same.number == number;
        }

        @Override
        public int hashCode() {
            return 31 * Long.hashCode(number) + kind.ordinal();
        }
    }

    record SuspicionExpiry(String node) implements Timer {}

    record Stranger(Address address) implements Timer {}

    record QueryEnd(QueryKey key) implements Timer {}

    record Reminder(QueryKey key) implements Timer {}

    record AnswerBy(QueryKey key) implements Timer {}

    record Pruning(String node) implements Timer {}
}
