package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.StateMessage.Checkpoint;
import dev.grapevine.state.StateMessage.CheckpointAck;
import dev.grapevine.state.StateMessage.Offer;
import dev.grapevine.state.StateMessage.OriginVersion;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Backpressure on writes of large values. Deltas carry only their hashes, so {@link Followers} cannot tell whether their
 * bytes arrive. Instead, the writer sends a {@link Checkpoint} to a few peers after half a window of bytes, and waits at a
 * whole window until they have acknowledged it. {@link CheckpointResponder} is the other end.
 */
final class LargeValueWindow {
    private static final class Peer {
        long silentSinceNanos = Long.MAX_VALUE; // the first request that it has not answered
        CheckpointAck.Progress progress = CheckpointAck.Progress.FETCHING;
    }

    private final StateReplica replica;
    private final Map<Address, Peer> peers = new LinkedHashMap<>();
    private final Map<Long, Long> written = new LinkedHashMap<>(); // the last large write of each local origin
    private List<OriginVersion> previous = List.of(); // the versions of the last checkpoint that has ended
    private @Nullable Checkpoint checkpoint;
    private boolean hasUnoffered;
    private int lastId;
    private long startedNanos;
    private long askedNanos;
    private long checkpointBytes;
    private long laterBytes; // written since the last checkpoint began

    LargeValueWindow(StateReplica replica) {
        this.replica = replica;
    }

    void onWrite(Origin origin, long version, int bytes) {
        written.put(origin.hash(), version);
        laterBytes += bytes;
        hasUnoffered = true;
    }

    /**
     * Returns whether another large value may be written now, and asks for acks if it is time. A value that no other one
     * follows thus spreads by gossip alone. While this returns false, call it at least once an interval.
     */
    boolean tryAdmit() {
        long windowBytes = replica.settings.writeWindowBytes();
        if (checkpoint != null) advance(checkpoint);
        if (checkpoint == null && laterBytes >= windowBytes / 2) begin();
        if (checkpointBytes + laterBytes < windowBytes) return true;
        if (hasUnoffered) offer();
        return false;
    }

    // Later writes may have overwritten values of the checkpoint. The peers then need these, and gossip takes a round.
    private void offer() {
        hasUnoffered = false;
        for (Address peer : peers.keySet()) replica.send(peer, new Offer(writtenVersions(), false), true);
    }

    private List<OriginVersion> writtenVersions() {
        List<OriginVersion> versions = new ArrayList<>();
        written.forEach((origin, version) -> versions.add(new OriginVersion(origin, version, 0)));
        return versions;
    }

    private void begin() {
        written.keySet().removeIf(origin -> !replica.isLocalOrigin(origin));
        hasUnoffered = false;
        lastId = lastId % Checkpoint.MAX_ID + 1;
        Checkpoint next = new Checkpoint(lastId, previous, writtenVersions());
        checkpoint = next;
        checkpointBytes = laterBytes;
        laterBytes = 0;
        startedNanos = replica.nowNanos;
        // The same peers as before, since they have the least to catch up on.
        peers.keySet().retainAll(new HashSet<>(replica.members.livePeers()));
        for (Address peer : replica.spreader.samplePeers(null))
            if (peers.size() < WriteSpreader.FANOUT) peers.putIfAbsent(peer, new Peer());
        for (Peer peer : peers.values()) peer.progress = CheckpointAck.Progress.FETCHING;
        ask(next);
        advance(next);
    }

    private void ask(Checkpoint current) {
        askedNanos = replica.nowNanos;
        peers.forEach((address, peer) -> {
            if (peer.progress == CheckpointAck.Progress.DONE) return;
            peer.silentSinceNanos = Math.min(peer.silentSinceNanos, replica.nowNanos);
            replica.send(address, current, true);
        });
    }

    private void advance(Checkpoint current) {
        if (isAwaited() && replica.nowNanos - startedNanos < Followers.MAX_SLOW_NANOS) {
            if (replica.nowNanos - askedNanos >= replica.settings.intervalNanos()) ask(current);
            return;
        }
        previous = current.versions();
        checkpoint = null;
        checkpointBytes = 0;
    }

    // Peers that are catching up count only if all are. This node's link is then the likely cause.
    private boolean isAwaited() {
        boolean isAnyDone = false;
        boolean isAnyBehind = false;
        for (Peer peer : peers.values()) {
            if (peer.silentSinceNanos <= replica.nowNanos - replica.followers.silentNanos()) continue;
            if (peer.progress == CheckpointAck.Progress.FETCHING) return true;
            isAnyDone |= peer.progress == CheckpointAck.Progress.DONE;
            isAnyBehind |= peer.progress == CheckpointAck.Progress.BEHIND;
        }
        return isAnyBehind && !isAnyDone;
    }

    void onAck(Address from, CheckpointAck ack) {
        Peer peer = peers.get(from);
        if (peer == null) return;
        peer.silentSinceNanos = Long.MAX_VALUE;
        if (ack.id() == lastId) peer.progress = ack.progress();
    }
}
