package dev.grapevine.transfer;

import dev.grapevine.core.Address;
import dev.grapevine.internal.Timers;
import dev.grapevine.transfer.TransferMessage.Absent;
import dev.grapevine.transfer.TransferMessage.Chunk;
import dev.grapevine.transfer.TransferMessage.Hashes;
import dev.grapevine.transfer.TransferMessage.Request;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Chunked transfer of large content between peers. The owning protocol sends the messages, and must call {@link #poll}
 * until it returns null after every other call.
 *
 * <p>Content is fetched from one holder at a time, nearest first. Every chunk is verified on arrival, so a malicious
 * peer wastes one chunk. After a timeout the download resumes from the next holder. A peer that is still downloading
 * serves chunks as they arrive, so content is pipelined through many nodes.
 */
public final class ContentTransfer {
    /** An action for the owner. */
    public sealed interface Effect {
        record Send(Address to, TransferMessage message) implements Effect {}

        /**
         * The content is complete and verified. From now on {@link Owner#content} must return it if this node should
         * serve it.
         */
        record Arrived(Content content, Address from) implements Effect {}

        /**
         * All holders failed. Add another with {@link #fetch} or give up with {@link #cancel}; otherwise those that
         * timed out are retried with backoff.
         *
         * @param absent number of peers that replied that they lack the content
         */
        record Stalled(ContentId id, int absent) implements Effect {}
    }

    /** What this class needs from its owner. */
    public interface Owner {
        /** Returns the content; null if this node lacks it. */
        @Nullable
        Content content(ContentId id);

        /** Returns the latest RTT to that peer; {@link Long#MAX_VALUE} if unknown. */
        long rttNanos(Address peer);

        /** Returns whether a holder that seems to have timed out is only slow, or busy with other content for this node. */
        default boolean isDelivering(Address holder) {
            return false;
        }
    }

    private static final int MAX_WINDOW_CHUNKS = 16; // maximum chunks in flight per download
    private static final int MAX_FETCHES = 1_000;
    private static final int MAX_UPLOADS = 1_000;
    private static final int MAX_ABSENT = 16;
    private static final int MAX_PENALIZED = 1_000;
    private static final long PENALTY_NANOS = 60_000_000_000L;

    private record UploadKey(Address peer, ContentId id) {}

    private static final class Upload {
        final BitSet chunks = new BitSet();
        boolean hashes;
        long untilNanos; // by then the peer has switched to another holder
    }

    private final Owner owner;
    private final long maxBytes;
    private final long timeoutNanos;
    private final Map<ContentId, Fetch> fetches = new LinkedHashMap<>();
    private final Map<UploadKey, Upload> uploads = new LinkedHashMap<>();
    // Peers that sent corrupt data or timed out are tried last until then.
    private final LinkedHashMap<Address, Long> penalized = new LinkedHashMap<>();
    private final Timers<ContentId> timers = new Timers<>();
    private final ArrayDeque<Effect> effects = new ArrayDeque<>();
    private @Nullable Fetch suspended;
    private long runningBytes;
    private long nowNanos;

    /**
     * Creates the transfer state.
     *
     * @param maxBytes maximum total size of concurrent downloads, {@code > 0}; others are queued
     * @param timeoutNanos how long a holder may be silent before the next one is tried, {@code > 0}
     */
    public ContentTransfer(Owner owner, long maxBytes, long timeoutNanos) {
        this.owner = owner;
        this.maxBytes = maxBytes;
        this.timeoutNanos = timeoutNanos;
    }

    /** Returns the next effect for the owner; null if there is none. */
    public @Nullable Effect poll() {
        return effects.pollFirst();
    }

    /** Returns when {@link #tick} is due; {@link Long#MAX_VALUE} while nothing is pending. */
    public long nextDeadlineNanos() {
        return timers.nextDeadlineNanos();
    }

    // ---- fetching

    /**
     * Fetches content from {@code holder}. Call it again for every other peer that has the content.
     *
     * @return false if the content exceeds the budget or there are too many downloads; it is then not fetched
     */
    public boolean fetch(ContentId id, Address holder, long nowNanos) {
        this.nowNanos = nowNanos;
        Fetch fetch = fetches.get(id);
        if (fetch == null) {
            if (id.sizeBytes() > maxBytes || fetches.size() >= MAX_FETCHES) return false;
            fetch = new Fetch(id);
            if (suspended != null && suspended.id.equals(id)) {
                fetch.resume(suspended);
                suspended = null;
            }
            fetches.put(id, fetch);
        }
        fetch.add(holder);
        if (fetch.holder == null) tryNextHolder(fetch);
        return true;
    }

    /** Returns whether this node is fetching the content. */
    public boolean isFetching(ContentId id) {
        return fetches.containsKey(id);
    }

    /** Cancels a download. */
    public void cancel(ContentId id, long nowNanos) {
        this.nowNanos = nowNanos;
        Fetch fetch = fetches.remove(id);
        if (fetch != null) end(fetch);
        if (suspended != null && suspended.id.equals(id)) suspended = null;
    }

    /** Like {@link #cancel}, but a later {@link #fetch} resumes. Only the chunks of one such download are kept. */
    public void suspend(ContentId id, long nowNanos) {
        Fetch fetch = fetches.get(id);
        if (fetch == null) return;
        cancel(id, nowNanos);
        if (!fetch.received.isEmpty()) suspended = fetch;
    }

    /** Removes a peer that left or failed. */
    public void onPeerDown(Address peer, long nowNanos) {
        this.nowNanos = nowNanos;
        uploads.keySet().removeIf(key -> key.peer().equals(peer));
        for (Fetch fetch : List.copyOf(fetches.values())) {
            fetch.holders.remove(peer);
            fetch.timedOut.remove(peer);
            if (peer.equals(fetch.holder)) tryNextHolder(fetch);
        }
    }

    /** Replaces holders that have timed out. */
    public void tick(long nowNanos) {
        this.nowNanos = nowNanos;
        for (ContentId due; (due = timers.pollDue(nowNanos)) != null; ) {
            Fetch fetch = fetches.get(due);
            if (fetch == null) continue;
            Address timedOut = fetch.holder;
            if (timedOut != null && owner.isDelivering(timedOut)) {
                timers.set(due, nowNanos + timeoutNanos);
                continue;
            }
            if (timedOut == null) {
                fetch.holders.addAll(fetch.timedOut);
                fetch.timedOut.clear();
            } else {
                penalize(timedOut);
                fetch.timedOut.add(timedOut);
            }
            tryNextHolder(fetch);
        }
    }

    /** Switches to the next holder, if there is one and the budget allows it. */
    private void tryNextHolder(Fetch fetch) {
        fetch.holder = null;
        timers.cancel(fetch.id);
        if (fetch.holders.isEmpty()) {
            onNoHolder(fetch);
            return;
        }
        if (!fetch.running) {
            if (runningBytes + fetch.id.sizeBytes() > maxBytes) return; // queued until another download ends
            fetch.running = true;
            runningBytes += fetch.id.sizeBytes();
        }
        Address holder = nearest(fetch.holders);
        fetch.holders.remove(holder);
        fetch.requestFrom(holder);
        request(fetch, holder);
    }

    private void onNoHolder(Fetch fetch) {
        timers.set(fetch.id, nowNanos + (timeoutNanos << Math.min(fetch.failedRounds++, 4)));
        effects.add(new Effect.Stalled(fetch.id, fetch.peersWithout.size()));
        for (Fetch other : fetches.values()) {
            if (other.running || other.holders.isEmpty()) continue;
            // Another download is waiting for the budget. Requeue this one.
            fetch.discard();
            stop(fetch);
            return;
        }
    }

    private void end(Fetch fetch) {
        timers.cancel(fetch.id);
        stop(fetch);
    }

    private void stop(Fetch fetch) {
        if (!fetch.running) return;
        fetch.running = false;
        runningBytes -= fetch.id.sizeBytes();
        for (Fetch other : List.copyOf(fetches.values()))
            if (!other.running && other != fetch && !other.holders.isEmpty()) tryNextHolder(other);
    }

    private void request(Fetch fetch, Address holder) {
        timers.set(fetch.id, nowNanos + timeoutNanos);
        int available = fetch.window - fetch.outstanding();
        int first = fetch.requested.nextClearBit(0);
        if (available <= 0
                || available < fetch.window / 2 && fetch.window == MAX_WINDOW_CHUNKS
                || first >= fetch.id.chunks()) return;
        int next = fetch.requested.nextSetBit(first);
        int end = Math.min(first + available, next < 0 ? fetch.id.chunks() : next);
        fetch.requested.set(first, end);
        effects.add(new Effect.Send(holder, new Request(fetch.id, first, end - first, fetch.needsHashes())));
    }

    private Address nearest(List<Address> peers) {
        Address nearest = peers.getFirst();
        for (Address peer : peers) if (effectiveRtt(peer) < effectiveRtt(nearest)) nearest = peer;
        return nearest;
    }

    private long effectiveRtt(Address peer) {
        return penalized.getOrDefault(peer, Long.MIN_VALUE) > nowNanos ? Long.MAX_VALUE : owner.rttNanos(peer);
    }

    private void penalize(Address peer) {
        penalized.putLast(peer, nowNanos + PENALTY_NANOS);
        if (penalized.size() > MAX_PENALIZED) penalized.pollFirstEntry();
    }

    /** Returns the holder to continue with, switching if another one is much nearer. */
    private Address betterHolder(Fetch fetch, Address holder) {
        if (fetch.holders.isEmpty()) return holder;
        Address nearest = nearest(fetch.holders);
        if (effectiveRtt(nearest) >= effectiveRtt(holder) / 2) return holder;
        fetch.holders.remove(nearest);
        fetch.holders.add(holder);
        fetch.holder = nearest;
        fetch.window = fetch.outstanding() + 1; // one chunk shows whether it sends valid data
        return nearest;
    }

    // ---- messages

    /** Handles a message from a peer. */
    public void onMessage(Address from, TransferMessage message, long nowNanos) {
        this.nowNanos = nowNanos;
        Fetch fetch = fetches.get(message.id());
        switch (message) {
            case Request request -> onRequest(from, request);
            case Hashes(ContentId id, byte[] hashes) -> {
                if (fetch == null || !fetch.needsHashes()) return;
                if (ContentId.of(id.sizeBytes(), hashes).equals(id)) {
                    fetch.hashes = hashes;
                    if (from.equals(fetch.holder)) timers.set(id, nowNanos + timeoutNanos);
                } else {
                    onCorruptData(fetch, from);
                }
            }
            case Chunk chunk -> onChunk(fetch, from, chunk);
            case Absent(ContentId id) -> {
                if (fetch == null || !from.equals(fetch.holder)) return;
                if (fetch.peersWithout.size() < MAX_ABSENT) fetch.peersWithout.add(from);
                tryNextHolder(fetch);
            }
        }
    }

    private void onCorruptData(Fetch fetch, Address from) {
        penalize(from);
        if (from.equals(fetch.holder)) tryNextHolder(fetch);
    }

    private void onChunk(@Nullable Fetch fetch, Address from, Chunk chunk) {
        // A late chunk from an earlier holder is accepted if its hash matches.
        if (fetch == null || fetch.needsHashes() || !fetch.running || fetch.received.get(chunk.index())) return;
        if (!fetch.accept(chunk.index(), chunk.bytes())) {
            onCorruptData(fetch, from);
            return;
        }
        Content content = fetch.content();
        if (content != null) {
            fetches.remove(fetch.id);
            effects.add(new Effect.Arrived(content, from));
            end(fetch);
        } else if (from.equals(fetch.holder)) {
            fetch.window = Math.min(MAX_WINDOW_CHUNKS, 2 * fetch.window);
            request(fetch, betterHolder(fetch, from));
        }
    }

    // ---- sending

    private void onRequest(Address from, Request request) {
        UploadKey key = new UploadKey(from, request.id());
        if (isAbsent(request.id())) {
            effects.add(new Effect.Send(from, new Absent(request.id())));
        } else if (uploads.size() < MAX_UPLOADS || uploads.containsKey(key)) {
            Upload upload = uploads.computeIfAbsent(key, absent -> new Upload());
            upload.chunks.set(request.first(), request.first() + request.count());
            upload.hashes |= request.hashes();
            upload.untilNanos = nowNanos + timeoutNanos;
        }
    }

    private boolean isAbsent(ContentId id) {
        return owner.content(id) == null && !fetches.containsKey(id);
    }

    /** Returns whether peers wait for chunks, so that {@link #serve} may have something to send. */
    public boolean hasUploads() {
        return !uploads.isEmpty();
    }

    /**
     * Sends requested chunks that are available, round robin over the peers. Call it after every input, once the
     * effects are handled, so that new chunks are forwarded immediately.
     *
     * @param budgetBytes stops after this many bytes
     * @return the number of bytes sent
     */
    public long serve(long budgetBytes, long nowNanos) {
        this.nowNanos = nowNanos;
        long sent = 0;
        for (long before = -1; sent > before && sent < budgetBytes; ) {
            before = sent;
            for (UploadKey key : List.copyOf(uploads.keySet())) {
                if (sent >= budgetBytes) break;
                Upload upload = uploads.remove(key);
                if (upload == null) continue;
                if (isAbsent(key.id())) { // dropped while the request waited; the peer would wait for its timeout
                    effects.add(new Effect.Send(key.peer(), new Absent(key.id())));
                    continue;
                }
                sent += sendChunk(key, upload);
                if (!upload.chunks.isEmpty() && upload.untilNanos >= nowNanos)
                    uploads.put(key, upload); // moves it to the end of the queue
            }
        }
        return sent;
    }

    private int sendChunk(UploadKey key, Upload upload) {
        Content content = owner.content(key.id());
        Fetch fetch = fetches.get(key.id());
        byte[] hashes = content != null ? content.hashes() : fetch != null ? fetch.hashes : null;
        if (upload.hashes && hashes != null) {
            upload.hashes = false;
            effects.add(new Effect.Send(key.peer(), new Hashes(key.id(), hashes)));
        }
        if (upload.hashes && key.id().chunks() > 1) return 0; // without the hashes, the peer could not check a chunk
        for (int i = upload.chunks.nextSetBit(0); i >= 0; i = upload.chunks.nextSetBit(i + 1)) {
            byte[] chunk = content != null ? key.id().chunk(content.bytes(), i) : fetch != null ? fetch.chunk(i) : null;
            if (chunk == null) continue;
            upload.chunks.clear(i);
            upload.untilNanos = nowNanos + timeoutNanos;
            effects.add(new Effect.Send(key.peer(), new Chunk(key.id(), i, chunk)));
            return Math.max(1, chunk.length);
        }
        return 0;
    }

    /** Returns whether this content is being downloaded or uploaded. */
    public boolean isActive(ContentId id) {
        Fetch fetch = fetches.get(id);
        if (fetch != null && fetch.running && fetch.failedRounds == 0 && !fetch.received.isEmpty()) return true;
        for (UploadKey key : uploads.keySet()) if (key.id().equals(id)) return true;
        return false;
    }
}
