package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.DeltaPacker.Backlog;
import dev.grapevine.state.StateMessage.Encoded;
import dev.grapevine.state.StateMessage.Offer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Spreads this node's writes, once for each batch. A trickle is broadcast. More than that is a <em>stream</em>: the node
 * offers it to a few peers, which keep pulling it ({@link DeltaPuller}) and offer it to a few more. So a stream flows down
 * a random tree, and anti-entropy attaches the members that the offers missed.
 */
final class WriteSpreader {
    static final int FANOUT = 4;
    private static final long TRICKLE_BYTES_PER_SECOND = 128 << 10; // above it, TCP costs less than datagrams
    private static final int BROADCAST_HEADER_BYTES = 40;

    private final StateReplica replica;
    private final StateStore store;
    private final ByteBudget trickle;
    private final Map<Origin, Long> spreadVersions = new HashMap<>(); // of this node's origins; never iterated
    private long batchBytes;
    private boolean hasLargeValue;
    private final long[] streamsUntilNanos = {Long.MIN_VALUE, Long.MIN_VALUE}; // of node state and of shared entries

    WriteSpreader(StateReplica replica) {
        this.replica = replica;
        store = replica.store;
        trickle = new ByteBudget(TRICKLE_BYTES_PER_SECOND, replica.settings.intervalNanos());
    }

    /** Adds a write to the batch; {@code bytes} is about its size in a delta. */
    void onWrite(int bytes, boolean isLargeValue) {
        batchBytes += bytes;
        hasLargeValue |= isLargeValue;
    }

    /** Returns whether this node's writes of that origin are a stream at present. */
    boolean isStreaming(long origin) {
        return replica.isLocalOrigin(origin) && replica.nowNanos < streamsUntilNanos[index(origin)];
    }

    /** Returns the last version of a local origin that was broadcast or offered. */
    long spreadVersion(OriginLog log) {
        return spreadVersions.getOrDefault(log.origin, 0L);
    }

    private int index(long origin) {
        return origin == replica.sharedOrigin.hash() ? 1 : 0;
    }

    /**
     * Spreads the writes since the last call.
     *
     * @return whether they were broadcast
     */
    boolean spread() {
        boolean isTrickle = trickle.available(replica.nowNanos) > 0;
        if (isTrickle) trickle.spend(Math.min(batchBytes, (long) trickle.capacity()));
        // All members would fetch a large value from this node at once. Gossip lets them fetch from each other.
        boolean mayBroadcast = !hasLargeValue;
        batchBytes = 0;
        hasLargeValue = false;
        boolean wasBroadcast = true;
        for (Origin origin : List.of(replica.nodeStateOrigin, replica.sharedOrigin)) {
            OriginLog log = store.logs.get(origin);
            if (log == null || log.maxVersion == spreadVersion(log)) continue;
            wasBroadcast &= !replica.members.livePeers().isEmpty() && spread(log, isTrickle, mayBroadcast);
            spreadVersions.put(origin, log.maxVersion);
        }
        return wasBroadcast;
    }

    private boolean spread(OriginLog log, boolean isTrickle, boolean mayBroadcast) {
        long origin = log.origin.hash();
        boolean wasStreaming = isStreaming(origin);
        if (isTrickle) {
            if (wasStreaming) return false;
            DeltaPacker packer = new DeltaPacker(store, replica.datagramBytes - BROADCAST_HEADER_BYTES, true);
            if (packer.packSmall(List.of(new Backlog(log, spreadVersion(log)))))
                return mayBroadcast && broadcast(packer.finish(0));
        }
        streamsUntilNanos[index(origin)] = replica.nowNanos + replica.settings.intervalNanos();
        if (wasStreaming) return false;
        for (Address peer : replica.followers.onStreamStart(log, () -> samplePeers(null)))
            replica.send(peer, new Offer(List.of(Scuttlebutt.versionOf(log)), true), true);
        return false;
    }

    /** Each member forwards a broadcast about once, so all of them charge it to their budgets. Gossip repairs any loss. */
    private boolean broadcast(List<Encoded> deltas) {
        // When the budget is low, gossip is cheaper, because it skips overwritten values.
        if (!replica.hasSpareGossipBytes()) return false;
        for (Encoded delta : deltas) if (delta.bytes().length > replica.datagramBytes) return false;
        deltas.forEach(replica::broadcast);
        return true;
    }

    /** Offers a stream that this node pulls from {@code source} to further peers. */
    void passOn(long origin, Address source) {
        for (Address peer : samplePeers(source)) replica.scuttlebutt.offer(peer, List.of(origin), true);
    }

    /** Returns up to {@link #FANOUT} random live peers. */
    List<Address> samplePeers(@Nullable Address excluded) {
        List<Address> peers = new ArrayList<>(replica.members.livePeers());
        peers.remove(excluded);
        List<Address> sample = new ArrayList<>(FANOUT);
        while (sample.size() < FANOUT && !peers.isEmpty())
            sample.add(peers.remove(replica.random.nextInt(peers.size())));
        return sample;
    }
}
