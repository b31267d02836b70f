package dev.grapevine.state;

import dev.grapevine.state.StateMessage.Encoded;
import dev.grapevine.wire.Fields;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Packs updates into messages within a byte budget. The origin with the most pending updates goes first
 * ("scuttle-depth", van Renesse et al., LADIS 2008: best for staleness and for the number of stale entries). Each
 * origin contributes a prefix of its updates in version order.
 */
final class DeltaPacker {
    /** Beyond this many datagrams, larger messages over TCP are cheaper. */
    private static final int MAX_DATAGRAMS = 8;

    private static final StateMessage PROTOTYPE = new StateMessage.Delta(List.of(), false);
    private static final int MAX_BACKLOG_COUNT = 1024;
    private static final int MAX_RETAINED_BYTES = 2 * Value.MAX_BYTES; // the owner of a reused writer frees it
    private static final int TRAILER_BYTES = 32; // reserved for the trailers of a segment and a message

    private final StateStore store;
    private final int messageBytes;
    private final boolean broadcast;
    private final List<Encoded> packed = new ArrayList<>();
    private final Set<StateKey> sent = new HashSet<>(); // keys with several origins are sent once per message
    private final Map<Long, Long> reachedVersions = new LinkedHashMap<>();
    private final Fields out;
    private boolean isEmpty = true; // the current message has no items
    private boolean isTruncated;
    private boolean mayOverdraw = true; // the first update is packed whatever its size
    private long remainingBytes;
    private long packedBytes;

    /** An origin whose updates above {@code from} and up to {@code to} a peer lacks. */
    record Backlog(OriginLog log, long from, long to, int pending) {
        Backlog(OriginLog log, long from) {
            this(log, from, Long.MAX_VALUE, log.countAfter(from, MAX_BACKLOG_COUNT));
        }

        /** Returns the parts between the ranges that the peer holds, in order. */
        List<Backlog> without(List<VersionRange> held) {
            List<Backlog> parts = new ArrayList<>();
            long start = from;
            for (VersionRange range : held) {
                if (range.origin() != log.origin.hash() || range.to() <= start || range.to() > log.maxVersion) continue;
                if (range.from() > start) parts.add(new Backlog(log, start, range.from(), pending));
                start = range.to();
            }
            parts.add(new Backlog(log, start, to, pending));
            return parts;
        }
    }

    /**
     * Creates a packer.
     *
     * @param messageBytes maximum message size, which only a single update may exceed
     * @param broadcast whether the messages go to all members
     */
    DeltaPacker(StateStore store, int messageBytes, boolean broadcast) {
        this(store, messageBytes, broadcast, Fields.growingWriter());
    }

    /** Creates a packer that reuses a growing writer. */
    DeltaPacker(StateStore store, int messageBytes, boolean broadcast, Fields out) {
        this.out = out;
        out.clear(MAX_RETAINED_BYTES);
        this.store = store;
        this.messageBytes = messageBytes;
        this.broadcast = broadcast;
        begin();
    }

    /** Packs a backlog and returns whether it fits a few messages. If not, they should not be sent. */
    boolean packSmall(List<Backlog> backlog) {
        mayOverdraw = false;
        return pack(backlog, (long) MAX_DATAGRAMS * messageBytes);
    }

    /**
     * Packs updates for a peer.
     *
     * @param budgetBytes maximum total size; at least one update is always packed
     * @return whether everything fit
     */
    boolean pack(List<Backlog> backlog, long budgetBytes) {
        List<Backlog> deepestFirst = new ArrayList<>(backlog);
        deepestFirst.sort(Comparator.comparingInt(next -> -next.pending()));
        remainingBytes = budgetBytes;
        for (Backlog next : deepestFirst) {
            isTruncated = !pack(next);
            if (isTruncated) break;
        }
        return !isTruncated;
    }

    /** Returns the messages. The last one says whether there is more, and has this {@link StateMessage.Delta#pullId}. */
    List<Encoded> finish(int pullId) {
        flush(isTruncated, pullId);
        return packed;
    }

    /** Returns the size of the updates so far. */
    long packedBytes() {
        return packedBytes;
    }

    /** Returns the versions up to which the peer will have read, by origin hash. */
    Map<Long, Long> reachedVersions() {
        return reachedVersions;
    }

    private void begin() {
        out.u8(Fields.typeTagOf(PROTOTYPE, StateMessage.Examples.ALL));
        out.flag(broadcast);
    }

    private void begin(OriginLog log, long from) {
        out.flag(true);
        log.origin.visitFields(out);
        out.varint(from, 0, Origin.MAX_VERSION);
    }

    /** Packs what a peer lacks of one origin. Returns false if the budget was too small. */
    private boolean pack(Backlog backlog) {
        OriginLog log = backlog.log;
        long from = backlog.from;
        long previousVersion = from;
        int itemsUpToClock = 0;
        begin(log, from);
        for (Segment.Item item : store.itemsAfter(log, from)) {
            long version = item.version();
            if (version > backlog.to) {
                end(log, from, backlog.to, itemsUpToClock);
                return true;
            }
            int start = out.position();
            int origins = out.internedCount();
            boolean mayFit = mayOverdraw
                    || sent.contains(item.key())
                    || item.requireEntry().valueBytes() <= remainingBytes;
            if (mayFit) put(log.origin, item, previousVersion);
            if (!mayFit || out.position() - start > remainingBytes && !mayOverdraw) {
                out.truncate(start, origins);
                end(log, from, version - 1, itemsUpToClock);
                return false;
            }
            int maxBytes = messageBytes - TRAILER_BYTES;
            if (out.position() > maxBytes && !isEmpty) {
                out.truncate(start, origins);
                end(log, from, version - 1, itemsUpToClock);
                flush(false, 0);
                from = Math.min(log.maxVersion, version - 1);
                itemsUpToClock = 0;
                begin(log, from);
                start = out.position();
                put(log.origin, item, from);
            }
            remainingBytes -= out.position() - start;
            packedBytes += out.position() - start;
            if (item.requireEntry().context().size() > 1) sent.add(item.key());
            if (version <= log.maxVersion) itemsUpToClock++;
            isEmpty = false;
            mayOverdraw = false;
            previousVersion = version;
        }
        end(log, from, Long.MAX_VALUE, itemsUpToClock);
        return true;
    }

    private void put(Origin origin, Segment.Item item, long previousVersion) {
        Segment.Item written = sent.contains(item.key()) ? new Segment.Item(item.version(), item.key(), null) : item;
        written.visitFields(out, origin, previousVersion);
    }

    /**
     * Ends a segment. {@code last} is the last version before the truncation, or {@link Long#MAX_VALUE} if it was not
     * truncated.
     */
    private void end(OriginLog log, long from, long last, int itemsUpToClock) {
        long to = Math.max(from, Math.min(last, log.maxVersion));
        reachedVersions.put(log.origin.hash(), to);
        long requiredVersion = log.complete >= to && to >= log.requiredVersion ? 0 : log.requiredVersion;
        // A version that is not in the log was overwritten by a later one, which may lie anywhere after the truncation.
        if (last != Long.MAX_VALUE && itemsUpToClock < to - from)
            requiredVersion = Math.max(requiredVersion, log.lastVersion());
        Segment.end(out, to - from, requiredVersion > to ? requiredVersion : 0, log.collected);
    }

    private void flush(boolean more, int pullId) {
        out.flag(false);
        out.varint(pullId << 1 | (more ? 1 : 0), 0, Integer.MAX_VALUE);
        packed.add(new Encoded(out.toByteArray()));
        out.clear(MAX_RETAINED_BYTES);
        begin();
        sent.clear();
        isEmpty = true;
    }
}
