package dev.grapevine.membership;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import org.jspecify.annotations.Nullable;

/** A change in the cluster as this node sees it, with the evidence. */
public sealed interface MembershipEvent extends Event {
    /** The kind of member change. */
    enum Kind {
        /** A new member. */
        JOINED,
        /** A live member has new tags or rings, a new address or another protocol range. */
        UPDATED,
        /** The member restarted before it was declared failed. The in-memory state of its old process is gone. */
        RESTARTED,
        /** A node could not reach the member. */
        SUSPECTED,
        /** The member refuted a suspicion and is alive. */
        REFUTED,
        /** The suspicion timed out. */
        FAILED,
        /** The member is gone for good; see {@link Status#LEFT}. */
        LEFT,
        /** The member had failed or left and is back. */
        RETURNED,
        /** This node removed the member from its table: its tombstone expired, or there are too many failed members. */
        REAPED
    }

    /** A member changed; {@code before} is null if it was unknown. */
    record MemberChanged(Kind kind, Member member, @Nullable Member before, Evidence evidence)
            implements MembershipEvent {}

    /**
     * No other node responds, so this node may be partitioned off. {@code silentNanos} is the time since the last
     * packet.
     */
    record Isolated(long silentNanos, int knownMembers, int unansweredProbes) implements MembershipEvent {}

    /** A packet arrived again after {@link Isolated}. The silence excludes the time in which the seed provider listed no other node. */
    record Rejoined(Address from, long silentNanos) implements MembershipEvent {}

    /** This node has learned from a peer that it was declared failed or was removed. */
    record SelfDeclaredFailed(Address from) implements MembershipEvent {}

    /** So many members became suspect at once that this node defers all failure declarations. */
    record SelfPreservationStarted(int suspects, int viewSize, double fraction) implements MembershipEvent {}

    /**
     * Self-preservation has ended. Each of the {@code deferred} suspects gets a final probe before it is declared
     * failed.
     */
    record SelfPreservationEnded(int deferred, long durationNanos) implements MembershipEvent {}

    /**
     * Two processes use the same name.
     *
     * @param winner keeps the name, because it has been in the cluster longer
     * @param loser is excluded until the winner is gone
     * @param selfLost whether this node is the loser
     * @param from the peer that reported the conflict
     */
    record NameConflict(Member winner, Member loser, boolean selfLost, Address from) implements MembershipEvent {
        /** Returns a human-readable description and the remedy. */
        public String message() {
            return "name conflict: the node at " + loser.address() + " cannot join because the live node at "
                    + winner.address() + " is also named " + winner.name() + ". Give each node a unique name";
        }
    }

    /** This node has a new generation, address or zone. Protocols must use it in everything they send from now on. */
    record SelfChanged(Member self, Member before) implements MembershipEvent {}

    /**
     * This node was declared failed and does not rejoin for now (flap damping): it has flapped too often, and its own
     * probes confirm that it is degraded.
     *
     * @param failures times it was declared failed in the last 300 probe intervals
     * @param refutations suspicions that it refuted in the last 30 probe intervals
     * @param holdDownNanos how long it must be healthy before it rejoins
     */
    record Quarantined(int failures, int refutations, long holdDownNanos) implements MembershipEvent {}

    /** This process was paused, so it distrusts its own failure detector for a while. */
    record Paused(long pauseNanos, int localHealth) implements MembershipEvent {}
}
