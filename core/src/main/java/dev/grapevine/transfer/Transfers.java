package dev.grapevine.transfer;

import dev.grapevine.core.Address;
import dev.grapevine.core.Timers;
import dev.grapevine.transfer.TransferMessage.Absent;
import dev.grapevine.transfer.TransferMessage.Ask;
import dev.grapevine.transfer.TransferMessage.Chunk;
import dev.grapevine.transfer.TransferMessage.Hashes;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Fetches contents from peers and sends chunks to peers that request them. A protocol owns an instance and sends its
 * messages. After each other call it must call {@link #poll} until that returns null.
 *
 * <p>This class asks one holder at a time, the nearest first. It checks every chunk on arrival, so a dishonest peer
 * costs one chunk. If a holder is silent for too long, the next one continues with the missing chunks. A peer that is
 * still fetching a content sends the chunks it has, and the others as they arrive. So a content flows through many
 * nodes at once.
 */
public final class Transfers {
    /** An action for the owner. */
    public sealed interface Effect {
        record Send(Address to, TransferMessage message) implements Effect {}

        /**
         * All bytes are here and checked. From now on {@link Owner#held} must return the content, if this node should
         * send it to others.
         */
        record Arrived(Content content, Address from) implements Effect {}

        /**
         * All holders failed. Name another one with {@link #fetch}, or give up with {@link #cancel}; otherwise the
         * silent ones are asked again after a while.
         *
         * @param absent number of peers that answered that they lack the content
         */
        record Stuck(ContentId id, int absent) implements Effect {}
    }

    /** The owner's services for this class. */
    public interface Owner {
        /** The content; null if this node lacks it. */
        @Nullable
        Content held(ContentId id);

        /** The newest round trip to that peer, nanoseconds; {@link Long#MAX_VALUE} if unknown. */
        long distanceNanos(Address peer);
    }

    private static final int WINDOW = 16; // chunks of one content on their way
    private static final int MAX_FETCHES = 1_000;
    private static final int MAX_OWED = 1_000;
    private static final int MAX_ABSENT = 16;
    private static final int MAX_SUSPECTS = 1_000;
    private static final long SUSPECT_NANOS = 60_000_000_000L;

    private record Asker(Address peer, ContentId id) {}

    private static final class Owed {
        final BitSet chunks = new BitSet();
        boolean hashes;
        long untilNanos; // by then the peer has turned to another holder
    }

    private final Owner owner;
    private final long maxBytes;
    private final long timeoutNanos;
    private final Map<ContentId, Fetch> fetches = new LinkedHashMap<>();
    private final Map<Asker, Owed> owed = new LinkedHashMap<>();
    // Peers that sent wrong bytes or nothing are asked last until then.
    private final LinkedHashMap<Address, Long> suspects = new LinkedHashMap<>();
    private final Timers<ContentId> timers = new Timers<>();
    private final ArrayDeque<Effect> effects = new ArrayDeque<>();
    private long runningBytes;
    private long nowNanos;

    /**
     * @param maxBytes most bytes of contents fetched at once, {@code > 0}; others wait
     * @param timeoutNanos how long a holder may be silent before the next one is asked, {@code > 0}
     */
    public Transfers(Owner owner, long maxBytes, long timeoutNanos) {
        this.owner = owner;
        this.maxBytes = maxBytes;
        this.timeoutNanos = timeoutNanos;
    }

    /** The next effect for the owner; null if there is none. */
    public @Nullable Effect poll() {
        return effects.pollFirst();
    }

    /** When {@link #tick} is due; {@link Long#MAX_VALUE} while nothing is pending. */
    public long nextDeadlineNanos() {
        return timers.nextDeadlineNanos();
    }

    // ---- fetching

    /**
     * Fetches a content from {@code holder}. Call it again for every other peer that has the content.
     *
     * @return false if the content exceeds the budget or too many others are being fetched; it will not come then
     */
    public boolean fetch(ContentId id, Address holder, long nowNanos) {
        this.nowNanos = nowNanos;
        Fetch fetch = fetches.get(id);
        if (fetch == null) {
            if (id.sizeBytes() > maxBytes || fetches.size() >= MAX_FETCHES) return false;
            fetch = new Fetch(id);
            fetches.put(id, fetch);
        }
        fetch.add(holder);
        if (fetch.holder == null) next(fetch);
        return true;
    }

    /** Whether this node is fetching the content. */
    public boolean isFetching(ContentId id) {
        return fetches.containsKey(id);
    }

    /** Nobody needs the content any more. */
    public void cancel(ContentId id, long nowNanos) {
        this.nowNanos = nowNanos;
        Fetch fetch = fetches.remove(id);
        if (fetch != null) end(fetch);
    }

    /** A peer left or failed. */
    public void gone(Address peer, long nowNanos) {
        this.nowNanos = nowNanos;
        owed.keySet().removeIf(asker -> asker.peer().equals(peer));
        for (Fetch fetch : List.copyOf(fetches.values())) {
            fetch.holders.remove(peer);
            fetch.silent.remove(peer);
            if (peer.equals(fetch.holder)) next(fetch);
        }
    }

    /** Replaces holders that have been silent for too long. */
    public void tick(long nowNanos) {
        this.nowNanos = nowNanos;
        for (ContentId due; (due = timers.pollDue(nowNanos)) != null; ) {
            Fetch fetch = fetches.get(due);
            if (fetch == null) continue;
            Address silent = fetch.holder;
            if (silent == null) {
                fetch.holders.addAll(fetch.silent);
                fetch.silent.clear();
            } else {
                suspect(silent);
                fetch.silent.add(silent);
            }
            next(fetch);
        }
    }

    /** Asks the next holder, if there is one and the budget allows it. */
    private void next(Fetch fetch) {
        fetch.holder = null;
        timers.cancel(fetch.id);
        if (fetch.holders.isEmpty()) {
            onNoHolder(fetch);
            return;
        }
        if (!fetch.running) {
            if (runningBytes + fetch.id.sizeBytes() > maxBytes) return; // until another one ends
            fetch.running = true;
            runningBytes += fetch.id.sizeBytes();
        }
        Address holder = nearest(fetch.holders);
        fetch.holders.remove(holder);
        fetch.requestFrom(holder);
        request(fetch, holder);
    }

    private void onNoHolder(Fetch fetch) {
        timers.set(fetch.id, nowNanos + (timeoutNanos << Math.min(fetch.rounds++, 4)));
        effects.add(new Effect.Stuck(fetch.id, fetch.lacking.size()));
        for (Fetch other : fetches.values()) {
            if (other.running || other.holders.isEmpty()) continue;
            // Another content waits for the budget. This one starts again in its turn.
            fetch.forget();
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
            if (!other.running && other != fetch && !other.holders.isEmpty()) next(other);
    }

    private void request(Fetch fetch, Address holder) {
        timers.set(fetch.id, nowNanos + timeoutNanos);
        int room = fetch.window - fetch.outstanding();
        int first = fetch.requested.nextClearBit(0);
        if (room <= 0 || room < fetch.window / 2 && fetch.window == WINDOW || first >= fetch.id.chunks()) return;
        int next = fetch.requested.nextSetBit(first);
        int end = Math.min(first + room, next < 0 ? fetch.id.chunks() : next);
        fetch.requested.set(first, end);
        effects.add(new Effect.Send(holder, new Ask(fetch.id, first, end - first, fetch.needsHashes())));
    }

    private Address nearest(List<Address> peers) {
        Address nearest = peers.getFirst();
        for (Address peer : peers) if (distance(peer) < distance(nearest)) nearest = peer;
        return nearest;
    }

    private long distance(Address peer) {
        return suspects.getOrDefault(peer, Long.MIN_VALUE) > nowNanos ? Long.MAX_VALUE : owner.distanceNanos(peer);
    }

    private void suspect(Address peer) {
        suspects.putLast(peer, nowNanos + SUSPECT_NANOS);
        if (suspects.size() > MAX_SUSPECTS) suspects.pollFirstEntry();
    }

    /** The holder to continue with: another one if it is much nearer. */
    private Address betterHolder(Fetch fetch, Address holder) {
        if (fetch.holders.isEmpty()) return holder;
        Address nearest = nearest(fetch.holders);
        if (distance(nearest) >= distance(holder) / 2) return holder;
        fetch.holders.remove(nearest);
        fetch.holders.add(holder);
        fetch.holder = nearest;
        fetch.window = fetch.outstanding() + 1; // one chunk shows whether it is honest
        return nearest;
    }

    // ---- messages

    /** A peer sent {@code message}. */
    public void received(Address from, TransferMessage message, long nowNanos) {
        this.nowNanos = nowNanos;
        Fetch fetch = fetches.get(message.id());
        switch (message) {
            case Ask request -> onRequest(from, request);
            case Hashes(ContentId id, byte[] hashes) -> {
                if (fetch == null || !fetch.needsHashes()) return;
                if (ContentId.of(id.sizeBytes(), hashes).equals(id)) {
                    fetch.hashes = hashes;
                    if (from.equals(fetch.holder)) timers.set(id, nowNanos + timeoutNanos);
                } else {
                    onFalseBytes(fetch, from);
                }
            }
            case Chunk chunk -> onChunk(fetch, from, chunk);
            case Absent(ContentId id) -> {
                if (fetch == null || !from.equals(fetch.holder)) return;
                if (fetch.lacking.size() < MAX_ABSENT) fetch.lacking.add(from);
                next(fetch);
            }
        }
    }

    private void onFalseBytes(Fetch fetch, Address from) {
        suspect(from);
        if (from.equals(fetch.holder)) next(fetch);
    }

    private void onChunk(@Nullable Fetch fetch, Address from, Chunk chunk) {
        // A late chunk from an earlier holder is welcome if its hash is right.
        if (fetch == null || fetch.needsHashes() || !fetch.running || fetch.here.get(chunk.index())) return;
        if (!fetch.take(chunk.index(), chunk.bytes())) {
            onFalseBytes(fetch, from);
            return;
        }
        Content content = fetch.content();
        if (content != null) {
            fetches.remove(fetch.id);
            effects.add(new Effect.Arrived(content, from));
            end(fetch);
        } else if (from.equals(fetch.holder)) {
            fetch.window = Math.min(WINDOW, 2 * fetch.window);
            request(fetch, betterHolder(fetch, from));
        }
    }

    // ---- sending

    private void onRequest(Address from, Ask request) {
        Asker asker = new Asker(from, request.id());
        if (owner.held(request.id()) == null && !fetches.containsKey(request.id())) {
            effects.add(new Effect.Send(from, new Absent(request.id())));
        } else if (owed.size() < MAX_OWED || owed.containsKey(asker)) {
            Owed of = owed.computeIfAbsent(asker, key -> new Owed());
            of.chunks.set(request.first(), request.first() + request.count());
            of.hashes |= request.hashes();
            of.untilNanos = nowNanos + timeoutNanos;
        }
    }

    /** Whether peers wait for chunks, so that {@link #serve} may have something to send. */
    public boolean isOwing() {
        return !owed.isEmpty();
    }

    /**
     * Sends requested chunks that are here, one to each peer in turn. Call it after every input, once the effects are
     * handled, so that new chunks are sent on at once.
     *
     * @param budgetBytes stops after this many bytes
     * @return the number of bytes sent
     */
    public long serve(long budgetBytes, long nowNanos) {
        this.nowNanos = nowNanos;
        long sent = 0;
        for (long before = -1; sent > before && sent < budgetBytes; ) {
            before = sent;
            for (Asker asker : List.copyOf(owed.keySet())) {
                if (sent >= budgetBytes) break;
                Owed of = owed.remove(asker);
                if (of == null) continue;
                sent += give(asker, of);
                if (!of.chunks.isEmpty() && of.untilNanos >= nowNanos) owed.put(asker, of); // after all others
            }
        }
        return sent;
    }

    private int give(Asker asker, Owed of) {
        Content content = owner.held(asker.id());
        Fetch fetch = fetches.get(asker.id());
        byte[] hashes = content != null ? content.hashes() : fetch != null ? fetch.hashes : null;
        if (of.hashes && hashes != null) {
            of.hashes = false;
            effects.add(new Effect.Send(asker.peer(), new Hashes(asker.id(), hashes)));
        }
        if (of.hashes && asker.id().chunks() > 1) return 0; // without the hashes, the peer could not check a chunk
        for (int i = of.chunks.nextSetBit(0); i >= 0; i = of.chunks.nextSetBit(i + 1)) {
            byte[] chunk =
                    content != null ? asker.id().chunk(content.bytes(), i) : fetch != null ? fetch.chunk(i) : null;
            if (chunk == null) continue;
            of.chunks.clear(i);
            of.untilNanos = nowNanos + timeoutNanos;
            effects.add(new Effect.Send(asker.peer(), new Chunk(asker.id(), i, chunk)));
            return Math.max(1, chunk.length);
        }
        return 0;
    }

    /** Whether chunks of this content have just arrived, or peers wait for some. */
    public boolean isMoving(ContentId id) {
        Fetch fetch = fetches.get(id);
        if (fetch != null && fetch.running && fetch.rounds == 0 && !fetch.here.isEmpty()) return true;
        for (Asker asker : owed.keySet()) if (asker.id().equals(id)) return true;
        return false;
    }
}
