package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Observation;
import dev.grapevine.swim.Message.Update;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The parts of membership that depend on whether the table holds all members or only a few neighbors. */
sealed interface ViewStrategy permits FullView, PartialView {
    /** Handles a message from a peer. */
    void onMessage(ReturnAddress from, Message message, boolean leaving);

    /** Runs the strategy's own timers. Called at the start and for {@link Timer.OverlayDue}. */
    void tick();

    /** Returns the target of the next routine probe; null if there is none. */
    @Nullable
    MemberState nextToProbe();

    /** Runs periodic maintenance, once per probe interval. */
    void onProbeInterval();

    /** Handles a live member that failed a probe on every path. */
    void onProbeFailed(MemberState member, List<Observation> observations);

    /** Sends an update to the nodes that need it. */
    void disseminate(Update update);

    /** Sends a join in a datagram; see {@link Message.Join#receiver}. */
    void join(Address contact, int receiver);

    /** Starts a graceful leave, and returns the number of gossip rounds that it needs to spread. */
    int beginLeave();

    /** Returns a sample of the cluster beyond the table; empty if the table holds all members. */
    List<Address> passiveView();
}
