package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.internal.Timers;
import dev.grapevine.state.StateMessage.Transfer;
import dev.grapevine.transfer.ContentId;
import dev.grapevine.transfer.TransferMessage.Chunk;
import dev.grapevine.transfer.TransferMessage.Request;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Paces the requests for chunks of large values. All downloads from one holder share a {@link PullWindow} and a timeout,
 * because they share a link: a value that only waits for its turn has not timed out, and asking again would add copies to
 * a link that is already too slow.
 */
final class ChunkRequests {
    private static final int GIVE_UP_TIMEOUTS = 8; // requests and chunks are reliable, so they are seldom lost
    private static final int MAX_HOLDERS = 256;

    private record ChunkId(ContentId id, int index) {
        int bytes() {
            return id.chunkBytes(index);
        }
    }

    /** When a chunk was requested, and how many bytes had to arrive until it would. */
    private record Sent(long atNanos, long bytesAhead) {}

    private final class Holder {
        final ArrayDeque<Request> queued = new ArrayDeque<>(); // one chunk each
        final LinkedHashMap<ChunkId, Sent> inFlight = new LinkedHashMap<>(); // oldest first
        final PullWindow window = new PullWindow(replica.settings.intervalNanos());
        long bytesInFlight;
        long pausedUntilNanos = Long.MIN_VALUE;
        long lastElapsedNanos; // how long the last chunk took
    }

    private final StateReplica replica;
    private final long timeoutNanos;
    private final Timers<Address> pauses = new Timers<>();
    private final LinkedHashMap<Address, Holder> holders = new LinkedHashMap<>(); // least recently used first

    /** @param timeoutNanos how long a chunk may take, unless the holder has proved to be slower */
    ChunkRequests(StateReplica replica, long timeoutNanos) {
        this.replica = replica;
        this.timeoutNanos = timeoutNanos;
    }

    /** Sends a request as soon as the holder's window has room. */
    void add(Address to, Request request) {
        Holder holder = holders.getOrDefault(to, new Holder());
        holders.putLast(to, holder);
        if (holders.size() > MAX_HOLDERS) holders.pollFirstEntry();
        for (int i = 0; i < request.count(); i++)
            holder.queued.add(new Request(request.id(), request.first() + i, 1, request.hashes() && i == 0));
        send(to, holder);
    }

    private void send(Address to, Holder holder) {
        if (replica.nowNanos < holder.pausedUntilNanos) return;
        while (!holder.queued.isEmpty() && holder.bytesInFlight < holder.window.bytes()) {
            Request request = holder.queued.remove();
            ChunkId chunk = new ChunkId(request.id(), request.first());
            if (holder.inFlight.containsKey(chunk)) continue;
            holder.bytesInFlight += chunk.bytes();
            holder.inFlight.put(chunk, new Sent(replica.nowNanos, holder.bytesInFlight));
            replica.sendBulk(to, new Transfer(request), true);
        }
    }

    /**
     * Measures the round trip by the hashes, which precede the first chunk. By chunks alone a slow link looks like a long
     * one, and gets a second chunk in flight, which fills the pause after the first.
     */
    void onHashes(Address from, ContentId id) {
        Holder holder = holders.get(from);
        Sent sent = holder == null ? null : holder.inFlight.get(new ChunkId(id, 0));
        if (holder != null && sent != null) holder.window.onRoundTrip(replica.nowNanos - sent.atNanos());
    }

    void onChunk(Address from, Chunk chunk) {
        Holder holder = holders.get(from);
        Sent sent = holder == null ? null : holder.inFlight.remove(new ChunkId(chunk.id(), chunk.index()));
        if (holder == null || sent == null) return;
        long elapsedNanos = replica.nowNanos - sent.atNanos();
        holder.lastElapsedNanos = elapsedNanos;
        // A chunk cannot be split, so on a very slow link only a pause lets the holder's probes and acks through.
        if (elapsedNanos > timeoutNanos / 2) {
            holder.pausedUntilNanos = replica.nowNanos + Math.min(elapsedNanos - timeoutNanos / 2, timeoutNanos);
            pauses.set(from, holder.pausedUntilNanos);
        }
        holder.window.onReply(sent.bytesAhead(), elapsedNanos);
        holder.bytesInFlight -= chunk.bytes().length;
        send(from, holder);
    }

    long nextDeadlineNanos() {
        return pauses.nextDeadlineNanos();
    }

    void tick() {
        for (Address peer; (peer = pauses.pollDue(replica.nowNanos)) != null; ) {
            Holder holder = holders.get(peer);
            if (holder != null) send(peer, holder);
        }
    }

    /** Forgets the requests for a value that this holder lacks. */
    void onAbsent(Address from, ContentId id) {
        Holder holder = holders.get(from);
        if (holder == null) return;
        holder.queued.removeIf(request -> request.id().equals(id));
        holder.inFlight.keySet().removeIf(chunk -> chunk.id().equals(id));
        holder.bytesInFlight =
                holder.inFlight.keySet().stream().mapToLong(ChunkId::bytes).sum();
        send(from, holder);
    }

    /** Forgets the requests for a value that is no longer needed. */
    void cancel(ContentId id) {
        for (Address holder : holders.keySet()) onAbsent(holder, id);
    }

    /** Forgets all requests to a peer, because they or their chunks may be lost. What is known of its link stays. */
    void reset(Address peer) {
        Holder holder = holders.get(peer);
        if (holder == null) return;
        holder.queued.clear();
        holder.inFlight.clear();
        holder.bytesInFlight = 0;
    }

    /**
     * Returns whether chunks are under way from this holder and none is overdue. Otherwise its downloads turn to other
     * holders, so it forgets those that are queued; but it asks for an overdue chunk again only much later.
     */
    boolean isDelivering(Address peer) {
        Holder holder = holders.get(peer);
        if (holder == null) return false;
        Map.Entry<ChunkId, Sent> oldest = holder.inFlight.firstEntry();
        if (oldest == null) return !holder.queued.isEmpty(); // during a pause
        long overdueNanos = replica.nowNanos - oldest.getValue().atNanos() - 2 * holder.lastElapsedNanos;
        if (overdueNanos < timeoutNanos) return true;
        holder.queued.clear();
        if (overdueNanos >= GIVE_UP_TIMEOUTS * timeoutNanos) reset(peer);
        return false;
    }
}
