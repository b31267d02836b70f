package dev.grapevine.ring;

import dev.grapevine.core.Address;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Decides which slots this node holds in one ring: {@link LeaseOwnership} with a quorum, else {@link ClaimOwnership}. */
sealed interface OwnershipStrategy permits LeaseOwnership, ClaimOwnership {
    /** The weight of a node that does not take part. */
    int ABSENT = -1;

    /**
     * What the node asks for.
     *
     * @param weight its weight, or {@link #ABSENT}
     * @param expected see {@link RingSettings#expected}
     */
    record Goal(int weight, int expected) {}

    void onMessage(Address from, RingMessage.Body message, RingContext context);

    /** Handles a change of a member that takes part in the ring, or did. */
    default void onMemberChanged(MemberChanged change) {}

    /** Notes that an operator has declared this member gone. Returns whether the ring still counted on it. */
    default boolean onForceLeave(String member) {
        return false;
    }

    default void onArbiterResult(RingCommand.ArbiterResult result, long nowNanos) {}

    /** See {@link RingCommand.EndEpoch}. */
    default void endEpoch(long epoch) {}

    /** Ends the present {@link GroupView#session} for good, although the lease goes on. */
    default void endSession() {}

    /** Returns why the arbiter does not work; null if it does, or this node does not need it. */
    default @Nullable String arbiterFailure() {
        return null;
    }

    /** Returns whether the members must agree on the ring's expected size. */
    default boolean needsSize() {
        return true;
    }

    /** Returns how often this node has lost all its keys because it was silent. */
    int flaps();

    /** Returns the latest configuration that this node knows; none in a ring without a quorum. */
    default Configuration configuration() {
        return Configuration.NONE;
    }

    /** Does whatever is due, after any input. */
    void advance(Goal goal, RingMembers members, RingContext context);

    /** Returns when {@link #advance} is due even without an input. */
    long nextDeadlineNanos();

    /** Returns the weight to announce, or {@link #ABSENT}. It drops only once the slots it costs are released. */
    int announcedWeight();

    /** Returns whether the other members no longer need this node, after its goal has become {@link #ABSENT}. */
    boolean hasWithdrawn();

    /** Returns when this node's slots, and its knowledge of the owners, expire unless they are renewed. */
    Deadline validUntil();

    OwnerTable owners();

    boolean isStable();

    /** Returns what holds up a hand-off; null if nothing does. */
    @Nullable
    String warning();

    /** Returns why this node cannot own keys now; null if it can. */
    @Nullable
    Obstacle obstacle();

    default RingView view(String ring) {
        return new RingView(ring, 0, 0, false, List.of(), List.of());
    }

    default GroupView groupView() {
        return GroupView.NONE;
    }
}
