package dev.grapevine.state;

import dev.grapevine.state.StateMessage.Encoded;
import dev.grapevine.wire.Fields;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Packs updates into messages within a byte budget. The origin with the most pending updates goes first ("scuttlebutt
 * depth", van Renesse et al., LADIS 2008: best for staleness and for the number of stale entries). From each origin a
 * message takes a prefix in the order of versions.
 */
final class DeltaPacker {
    /** From this many datagrams on, larger messages by stream are cheaper. */
    static final int MANY = 8;

    private static final StateMessage EXAMPLE = new StateMessage.Delta(List.of(), false);
    private static final int MOST_COUNTED = 1024;
    private static final int BULK_BYTES = 64 << 10;
    private static final int END_BYTES = 32; // of a segment and a message

    private final StateStore store;
    private final int datagramBytes;
    private final boolean toAll;
    private final List<Encoded> packed = new ArrayList<>();
    private final Set<StateKey> sent = new HashSet<>(); // keys of several origins, sent once per message
    private Fields out = Fields.growingWriter();
    private boolean isEmpty = true; // the present message has no items
    private long left;

    /** An origin whose updates above {@code from} a peer lacks. */
    record Wanted(OriginLog log, long from, int pending) {
        Wanted(OriginLog log, long from) {
            this(log, from, pending(log, from));
        }

        private static int pending(OriginLog log, long from) {
            int count = 0;
            for (var slots = log.after(from).keySet().iterator(); slots.hasNext() && count < MOST_COUNTED; count++)
                slots.next();
            return count;
        }
    }

    /**
     * @param datagramBytes most bytes of a message, unless there are many
     * @param toAll whether all members get these messages
     */
    DeltaPacker(StateStore store, int datagramBytes, boolean toAll) {
        this.store = store;
        this.datagramBytes = datagramBytes;
        this.toAll = toAll;
        begin();
    }

    /**
     * Packs messages for a peer. The last one shows whether there is more.
     *
     * @param budgetBytes most bytes of all messages; one update always fits
     * @return whether everything fitted
     */
    boolean pack(List<Wanted> wanted, long budgetBytes) {
        List<Wanted> deepest = new ArrayList<>(wanted);
        deepest.sort(Comparator.comparingInt(each -> -each.pending()));
        left = budgetBytes;
        for (Wanted each : deepest) {
            if (pack(each)) continue;
            flush(true);
            return false;
        }
        flush(false);
        return true;
    }

    private void begin() {
        out.u8(Fields.typeTagOf(EXAMPLE, StateMessage.Examples.ALL));
        out.flag(toAll);
    }

    private void begin(OriginLog log, long from) {
        out.flag(true);
        log.origin.pass(out);
        out.varint(from, 0, Origin.MAX_VERSION);
    }

    List<Encoded> packed() {
        return packed;
    }

    /** Packs what a peer lacks of one origin. Returns false if the budget was too small. */
    private boolean pack(Wanted wanted) {
        OriginLog log = wanted.log;
        long from = wanted.from;
        long before = from;
        int within = 0; // items up to the clock
        begin(log, from);
        for (Map.Entry<Long, StateKey> slot : log.after(from).entrySet()) {
            long version = slot.getKey();
            int start = out.position();
            int origins = out.internedCount();
            Entry entry = put(log.origin, slot.getValue(), version, before);
            if (out.position() - start > left && !(isEmpty && packed.isEmpty())) {
                out.truncate(start, origins);
                end(log, from, version - 1, within);
                return false;
            }
            int most = (packed.size() < MANY ? datagramBytes : BULK_BYTES) - END_BYTES;
            if (out.position() > most && !isEmpty) {
                out.truncate(start, origins);
                end(log, from, version - 1, within);
                flush(false);
                from = Math.min(log.clock, version - 1);
                within = 0;
                begin(log, from);
                start = out.position();
                entry = put(log.origin, slot.getValue(), version, from);
            }
            left -= out.position() - start;
            if (entry.context().size() > 1) sent.add(slot.getValue());
            if (version <= log.clock) within++;
            isEmpty = false;
            before = version;
        }
        end(log, from, Long.MAX_VALUE, within);
        return true;
    }

    private Entry put(Origin origin, StateKey key, long version, long before) {
        Entry entry = store.known(key);
        new Segment.Item(version, key, sent.contains(key) ? null : entry).pass(out, origin, before);
        return entry;
    }

    /** {@code last} is the version before the cut, {@link Long#MAX_VALUE} if there is none. */
    private void end(OriginLog log, long from, long last, int within) {
        long to = Math.max(from, Math.min(last, log.clock));
        long need = log.complete >= to && to >= log.need ? 0 : log.need;
        // A later version replaced each one without a slot. That later version may lie anywhere after the cut.
        if (last != Long.MAX_VALUE && within < to - from) need = Math.max(need, log.last());
        Segment.end(out, to - from, need > to ? need : 0, log.collected);
    }

    private void flush(boolean more) {
        out.flag(false);
        out.flag(more);
        packed.add(new Encoded(out.toByteArray()));
        out = Fields.growingWriter();
        begin();
        sent.clear();
        isEmpty = true;
    }
}
