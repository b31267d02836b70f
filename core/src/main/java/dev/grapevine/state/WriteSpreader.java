package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.SpanningTree;
import dev.grapevine.state.DeltaPacker.Backlog;
import dev.grapevine.state.StateMessage.Encoded;
import dev.grapevine.state.StateMessage.Offer;
import dev.grapevine.state.StateMessage.OriginVersion;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Spreads this node's writes, once for each batch. A trickle is broadcast. More than that is a <em>stream</em>: the node
 * offers it to a few peers, which keep pulling it ({@link DeltaPuller}) and offer it to a few more. So a stream flows down
 * a random tree in each zone, and down the {@link SpanningTree} from zone to zone.
 * Anti-entropy attaches the members whose offers were lost.
 */
final class WriteSpreader {
    static final int FANOUT = 4;
    private static final int MIN_BATCH_BYTES = 1024; // a batch costs each member a packet, however small it is
    private static final int BROADCAST_HEADER_BYTES = 40;

    private final ReplicaContext context;
    private final Outbox outbox;
    private final Followers followers;
    private final StateStore store;
    private final Map<Long, Writer> writers = new HashMap<>(); // by the hash of a local origin; never iterated

    /** The writes of one origin. A flood of shared writes does not delay node state. */
    private final class Writer {
        final ByteBudget trickle =
                new ByteBudget(context.limits.get(Limit.BROADCAST_BYTES_PER_SECOND), context.settings.intervalNanos());
        long spreadVersion; // the last one that was broadcast or offered
        long batchBytes;
        boolean isLeftToGossip; // some writes since the last round were neither broadcast nor streamed

        long streamsUntilNanos = Long.MIN_VALUE;
    }

    WriteSpreader(ReplicaContext context, Outbox outbox, Followers followers) {
        this.context = context;
        this.outbox = outbox;
        this.followers = followers;
        store = context.store;
    }

    private Writer writer(long origin) {
        return writers.computeIfAbsent(origin, absent -> new Writer());
    }

    /** Adds a write to the batch; {@code bytes} is about its size in a delta. */
    void onWrite(Origin origin, long version, int bytes) {
        writer(origin.hash()).batchBytes += bytes;
        followers.onWrite(origin, version, bytes);
    }

    /** Returns whether this node's writes of that origin are a stream at present. */
    boolean isStreaming(long origin) {
        return context.isLocalOrigin(origin) && context.nowNanos < writer(origin).streamsUntilNanos;
    }

    /**
     * Spreads the writes since the last call.
     *
     * @return whether they were broadcast
     */
    boolean spread() {
        boolean wasBroadcast = true;
        for (Origin origin : context.localOrigins()) {
            OriginLog log = store.logs.get(origin);
            Writer writer = writer(origin.hash());
            if (log == null || log.maxVersion == writer.spreadVersion) continue;
            followers.onWrite(
                    origin, log.maxVersion, 0); // the replica's own updates, such as purges, fill the window too

            boolean isTrickle =
                    !Limit.BROADCAST_BYTES_PER_SECOND.crossedIf(writer.trickle.available(context.nowNanos) <= 0);
            if (isTrickle)
                writer.trickle.spend(Math.clamp(writer.batchBytes, MIN_BATCH_BYTES, (long) writer.trickle.capacity()));
            writer.batchBytes = 0;
            wasBroadcast &= !context.members.livePeers().isEmpty() && spread(log, isTrickle);
            writer.spreadVersion = log.maxVersion;
        }
        return wasBroadcast;
    }

    private boolean spread(OriginLog log, boolean isTrickle) {
        long origin = log.origin.hash();
        boolean wasStreaming = isStreaming(origin);
        if (isTrickle) {
            if (wasStreaming) return false;
            DeltaPacker packer = new DeltaPacker(store, outbox.datagramBytes - BROADCAST_HEADER_BYTES, true);
            if (packer.packSmall(List.of(new Backlog(log, writer(origin).spreadVersion)))) {
                boolean wasBroadcast = broadcast(packer.finish(0));
                writer(origin).isLeftToGossip |= !wasBroadcast;
                return wasBroadcast;
            }
        }
        writer(origin).streamsUntilNanos = context.nowNanos + context.settings.intervalNanos();
        if (wasStreaming) return false;
        List<Address> gateways = gateways(log.origin);
        for (Address peer : followers.onStreamStart(
                origin, writer(origin).spreadVersion, gateways, () -> sampleZone(FANOUT - gateways.size(), null)))
            assign(peer, log);
        return false;
    }

    /** Each member forwards a broadcast about once, so all of them charge it to their budgets. Gossip repairs any loss. */
    private boolean broadcast(List<Encoded> deltas) {
        // When the budget is low, gossip is cheaper, because it skips overwritten values.
        if (!outbox.hasSpareGossipBytes()) return false;

        deltas.forEach(outbox::broadcast);
        return true;
    }

    /** Hands the writes that were left to gossip to the other zones, since gossip seldom crosses. */
    void onRound() {
        for (Origin origin : context.localOrigins()) {
            OriginLog log = store.logs.get(origin);
            if (log == null || !writer(origin.hash()).isLeftToGossip) continue;
            writer(origin.hash()).isLeftToGossip = false;
            for (Address gateway : gateways(origin))
                outbox.send(gateway, new Offer(List.of(OriginVersion.of(log)), false, true));
        }
    }

    /** Offers a stream that this node pulls from {@code source} to further peers. */
    void passOn(long origin, Address source) {
        OriginLog log = Objects.requireNonNull(store.logs.get(origin));
        List<Address> gateways = gateways(log.origin);
        for (Address gateway : gateways) if (!gateway.equals(source)) assign(gateway, log);
        if (outbox.pullsAwaitBudget) return; // more followers would only slow down those of the last stream
        for (Address peer : sampleZone(FANOUT - gateways.size(), source)) outbox.offer(peer, List.of(origin), true);
    }

    /** Makes a peer pull a stream from this node. */
    private void assign(Address peer, OriginLog log) {
        outbox.send(peer, new Offer(List.of(OriginVersion.of(log)), true, true), true);
    }

    /** Returns the members of other zones that get an origin's streams from this node. */
    private List<Address> gateways(Origin origin) {
        Member self = context.members.live().get(context.view.selfIndex());
        Member writer = origin.shared() ? context.members.writer(origin) : context.members.get(origin.node());
        if (writer == null) return List.of();
        List<Member> members = new ArrayList<>(List.of(writer));
        for (Member member : context.members.live())
            if (member.status() == Status.ALIVE && !member.zone().equals(writer.zone())) members.add(member);
        SpanningTree<Member> tree = new SpanningTree<>(member -> member, FANOUT - 1, origin.hash());
        return tree.linksOf(self.name(), members).children().stream()
                .filter(child -> !child.zone().equals(self.zone()))
                .map(Member::address)
                .toList();
    }

    /** Returns up to {@code count} live peers of this zone. One is the successor, so that no member is left out; the others are random. */
    private List<Address> sampleZone(int count, @Nullable Address excluded) {
        List<Member> live = context.members.live();
        int self = context.view.selfIndex();
        List<Address> peers = new ArrayList<>();
        for (int i = 1; i < live.size(); i++) {
            Member member = live.get((self + i) % live.size());
            if (member.zone().equals(live.get(self).zone()) && !member.address().equals(excluded))
                peers.add(member.address());
        }
        List<Address> sample = new ArrayList<>(count);
        while (sample.size() < count && !peers.isEmpty())
            sample.add(peers.remove(sample.isEmpty() ? 0 : context.random.nextInt(peers.size())));
        return sample;
    }

    /** Returns the members that will acknowledge a write of this local origin with their next pull. */
    List<Address> pullingFollowers(Origin origin) {
        return isStreaming(origin.hash()) ? followers.pulling(origin) : List.of();
    }
}
