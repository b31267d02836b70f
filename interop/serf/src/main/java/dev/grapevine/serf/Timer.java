package dev.grapevine.serf;

import dev.grapevine.core.Address;

/** The timers of a node. */
sealed interface Timer {
    /** Timers that exist once per node. */
    enum Singleton implements Timer {
        PROBE,
        GOSSIP,
        PUSH_PULL,
        REAP,
        RECONNECT,
        CHECK_QUEUES,
        SNAPSHOT_CLOCK,
        FLUSH_MEMBERS,
        FLUSH_USER_EVENTS,
        LEAVE_STEP,
        ISOLATION,
        NAME_RETRY
    }

    record ProbeTimeout(long seqNo) implements Timer {}

    record ProbeEnd(long seqNo) implements Timer {}

    record ForwardTimeout(long seqNo) implements Timer {}

    record StreamDeadline(long stream) implements Timer {}

    record BroadcastTimeout(long operation) implements Timer {}

    record SuspicionExpiry(String node) implements Timer {}

    record UnknownSender(Address address) implements Timer {}

    record QueryEnd(QueryKey key) implements Timer {}

    record QueryResend(QueryKey key) implements Timer {}

    record ResponseDeadline(QueryKey key) implements Timer {}

    record Prune(String node) implements Timer {}
}
