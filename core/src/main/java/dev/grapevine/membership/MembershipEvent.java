package dev.grapevine.membership;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import org.jspecify.annotations.Nullable;

/** A change in the cluster as this node sees it, with the evidence. */
public sealed interface MembershipEvent extends Event {
    /** The kind of a change of a member. */
    enum Kind {
        /** A new member. */
        JOINED,
        /** A live member has new tags, a new address or another protocol range. */
        UPDATED,
        /**
         * A new process has replaced the member's old one before anybody missed it. Everything that the old process
         * held is gone.
         */
        RESTARTED,
        /** A node could not reach the member. */
        SUSPECTED,
        /** The member answered a suspicion and is alive. */
        REFUTED,
        /** The suspicion ran out. */
        FAILED,
        /** The member left on its own, or an operator removed it. */
        LEFT,
        /** The member had failed or left and is back. */
        RETURNED,
        /** This node has dropped the member from its table: it left long ago, or too many members had failed. */
        REAPED
    }

    /** A member changed; {@code before} is null if it was unknown. */
    record MemberChanged(Kind kind, Member member, @Nullable Member before, Evidence evidence)
            implements MembershipEvent {}

    /**
     * A member answers on one path but not on the other. It stays alive, but the network needs a look.
     *
     * @param probeType the path without an answer
     * @param restored true when that path works again
     */
    record PathBroken(Member member, ProbeType probeType, boolean restored, Evidence evidence)
            implements MembershipEvent {}

    /** No other node answers, so this node may be cut off. {@code silentNanos} is the time since the last packet. */
    record Isolated(long silentNanos, int knownMembers, int unansweredProbes) implements MembershipEvent {}

    /** Another node answers again after {@link Isolated}. */
    record Rejoined(Address from, long silentNanos) implements MembershipEvent {}

    /** So many members turned suspect at once that this node postpones all removals. */
    record SelfPreservationStarted(int suspects, int viewSize, double fraction) implements MembershipEvent {}

    /** The storm is over. Each postponed removal needs a fresh probe first. */
    record SelfPreservationEnded(int deferred, long durationNanos) implements MembershipEvent {}

    /**
     * Two processes have the same name.
     *
     * @param winner keeps the name, since it has been in the cluster for longer
     * @param loser stays outside until the winner is gone
     * @param selfLost whether this node is the loser
     * @param from the address of the sender of that news
     */
    record NameConflict(Member winner, Member loser, boolean selfLost, Address from) implements MembershipEvent {
        /** A sentence for people: what happened and what to do. */
        public String message() {
            return "the process at " + loser.address() + " stays outside the cluster: the node at " + winner.address()
                    + " has the same name, " + winner.name() + ", and answers. Give each node a name of its own";
        }
    }

    /** This node has a new generation or address. It must use the new one in everything that it shares with others. */
    record SelfChanged(Member self, Member before) implements MembershipEvent {}

    /**
     * Others declared this node failed, and it stays out for now: it has failed and returned too often, and its own
     * probes confirm the trouble.
     *
     * @param failures times it was declared failed in the last 300 probe periods
     * @param refutations suspicions it had to refute in the last 30
     * @param holdDownNanos how long it must be healthy before it returns
     */
    record Quarantined(int failures, int refutations, long holdDownNanos) implements MembershipEvent {}

    /** This process did not run for a while, so it doubts its own verdicts. */
    record Paused(long pauseNanos, int localHealth) implements MembershipEvent {}
}
