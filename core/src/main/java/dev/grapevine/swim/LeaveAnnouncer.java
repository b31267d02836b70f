package dev.grapevine.swim;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Message.Update;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Tells a few peers of this node's leave, over TCP if they do not ack it. Gossip alone is not enough: it takes only UDP and skips
 * failed members, and the node stops before it could notice that UDP has broken or that a partition has healed.
 */
final class LeaveAnnouncer {
    private final MembershipContext context;
    private final Prober prober;
    private final List<MemberState> unacked = new ArrayList<>();

    LeaveAnnouncer(MembershipContext context, Prober prober) {
        this.context = context;
        this.prober = prober;
    }

    /** Sends the leave in datagrams, and returns whether there was anybody to tell. */
    boolean announce() {
        if (!context.needsAgreement()) return false; // a partial view disconnects its neighbors instead
        int fanout = context.settings.gossipFanout();
        for (Member peer : context.table.sample(fanout, context.self, null, context.random))
            unacked.add(context.table.state(context.table.row(peer.name())));
        // Those that failed last are the most likely to be only cut off.
        context.table.states(Status.FAILED).stream()
                .sorted(Comparator.comparingLong(MemberState::sinceNanos).reversed())
                .limit(fanout)
                .forEach(unacked::add);
        for (MemberState peer : unacked) {
            // The leave would wait for the handshake that a datagram starts, which a frozen process never completes.
            if (!peer.member.isLive() && context.handshakes.usesTls()) continue;
            // The two share a packet, so the ack of the probe is also that of the leave.
            prober.probe(peer, Prober.Purpose.BULK_RECONNECT, acked -> unacked.remove(peer));
            context.send(peer.member.address(), left());
        }
        return !unacked.isEmpty();
    }

    /** Sends the leave over TCP to those that have not acked it. Nothing waits for that, since they may be dead. */
    void retryOverTcp() {
        for (MemberState peer : unacked)
            if (peer.member.status() != Status.LEFT)
                context.effects.add(new Membership.Effect.SendByStream(
                        peer.member.address(), -1, left(), 2 * context.settings.maxProbeTimeoutNanos()));
        unacked.clear();
    }

    private Update.Left left() {
        Member self = context.self.member;
        return new Update.Left(self.name(), self.generation(), self.incarnation(), self.name(), 0);
    }
}
