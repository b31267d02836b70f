package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.DeltaPacker.Backlog;
import dev.grapevine.state.StateMessage.Encoded;
import dev.grapevine.state.StateMessage.Offer;
import dev.grapevine.state.StateMessage.OriginVersion;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Spreads this node's writes, once for each batch. A trickle is broadcast. More than that is a <em>stream</em>: the node
 * offers it to a few peers, which keep pulling it ({@link DeltaPuller}) and offer it to a few more. So a stream flows down
 * a random tree, and anti-entropy attaches the members whose offers were lost.
 */
final class WriteSpreader {
    private static final int FANOUT = 4;
    private static final long TRICKLE_BYTES_PER_SECOND = 128 << 10; // above it, TCP costs less than datagrams
    private static final int MIN_BATCH_BYTES = 1024; // a batch costs each member a packet, however small it is
    private static final int BROADCAST_HEADER_BYTES = 40;

    private final ReplicaContext context;
    private final Outbox outbox;
    private final Followers followers;
    private final StateStore store;
    private final Map<Long, Writer> writers = new HashMap<>(); // by the hash of a local origin; never iterated

    /** The writes of one origin. A flood of shared writes does not delay node state. */
    private final class Writer {
        final ByteBudget trickle = new ByteBudget(TRICKLE_BYTES_PER_SECOND, context.settings.intervalNanos());
        long spreadVersion; // the last one that was broadcast or offered
        long batchBytes;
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
        for (Origin origin : List.of(context.nodeStateOrigin, context.sharedOrigin)) {
            OriginLog log = store.logs.get(origin);
            Writer writer = writer(origin.hash());
            if (log == null || log.maxVersion == writer.spreadVersion) continue;
            followers.onWrite(
                    origin, log.maxVersion, 0); // the replica's own updates, such as purges, fill the window too

            boolean isTrickle = writer.trickle.available(context.nowNanos) > 0;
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
            if (packer.packSmall(List.of(new Backlog(log, writer(origin).spreadVersion))))
                return broadcast(packer.finish(0));
        }
        writer(origin).streamsUntilNanos = context.nowNanos + context.settings.intervalNanos();
        if (wasStreaming) return false;
        for (Address peer : followers.onStreamStart(origin, writer(origin).spreadVersion, () -> samplePeers(null)))
            outbox.send(peer, new Offer(List.of(OriginVersion.of(log)), true, true), true);
        return false;
    }

    /** Each member forwards a broadcast about once, so all of them charge it to their budgets. Gossip repairs any loss. */
    private boolean broadcast(List<Encoded> deltas) {
        // When the budget is low, gossip is cheaper, because it skips overwritten values.
        if (!outbox.hasSpareGossipBytes()) return false;

        deltas.forEach(outbox::broadcast);
        return true;
    }

    /** Offers a stream that this node pulls from {@code source} to further peers. */
    void passOn(long origin, Address source) {
        for (Address peer : samplePeers(source)) outbox.offer(peer, List.of(origin), true);
    }

    /** Returns up to {@link #FANOUT} live peers. One is the successor, so that no member is left out; the others are random. */
    private List<Address> samplePeers(@Nullable Address excluded) {
        List<Address> peers = new ArrayList<>(context.members.livePeers());
        peers.remove(excluded);
        List<Address> sample = new ArrayList<>(FANOUT);
        Address successor = context.addressOf(context.view.selfIndex() + 1);
        if (peers.remove(successor)) sample.add(successor);
        while (sample.size() < FANOUT && !peers.isEmpty())
            sample.add(peers.remove(context.random.nextInt(peers.size())));
        return sample;
    }

    /** Returns the members that will acknowledge a write of this local origin with their next pull. */
    List<Address> pullingFollowers(Origin origin) {
        return isStreaming(origin.hash()) ? followers.pulling(origin) : List.of();
    }
}
