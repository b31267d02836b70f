package dev.grapevine.ring;

import dev.grapevine.core.Address;

/** One voter's part in choosing the successor of one configuration. Every voter proposes when it sees the need. */
sealed interface Proposer permits PaxosProposer, StoreProposer {
    /** What a voter waits for each one before it. A choice: above the timers' jitter, and a fifth of the guarantee leave-handoff. */
    long STAGGER_NANOS = 100_000_000;

    /** Notes that the {@link Planner} has news, which it should look at by this time. */
    void checkBy(long nanos);

    void onMessage(Address from, RingMessage.Consensus message, RingContext context);

    void advance(RingContext context);

    long nextDeadlineNanos();
}
