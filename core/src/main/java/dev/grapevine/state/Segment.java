package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A range of one origin's updates, in the order of their versions, for a peer that has read at least up to {@code
 * from}.
 *
 * @param from version up to which the peer had read
 * @param to version up to which a peer has read afterwards, {@code >= from}
 * @param need version that the peer must then reach to have everything; 0 if {@code to} is enough
 * @param forgotten version up to which the sender has forgotten removals. A peer that has completed less must compare
 *     all entries
 * @param items ascending by version, each above {@code from}
 */
public record Segment(Origin origin, long from, long to, long need, long forgotten, List<Item> items) {
    static final Segment EXAMPLE = forgotten(Origin.writer(0), 0, 0);

    /**
     * A key's present state, at the slot of its newest version from the segment's origin.
     *
     * @param entry null if the same message has already sent it at the slot of another origin
     */
    public record Item(long version, StateKey key, @Nullable Entry entry) {
        private static final Item END = new Item(0, StateKey.EXAMPLE, Entry.ABSENT);

        /** Passes an update of {@code writer} after the version {@code before}; null for the end of the items. */
        @Nullable
        Item pass(Fields f, Origin writer, long before) {
            long step = f.varint(Math.max(0, version - before), 0, Origin.MAX_VERSION - before);
            if (step == 0) return null;
            StateKey passed = key.pass(f, writer.node());
            Entry state = state(f, passed, writer, before + step);
            return f.isReading() ? new Item(before + step, passed, state) : this;
        }

        /** The first number is one above that of origins in the past; 1 if the entry is missing; 0 for a short form. */
        private @Nullable Entry state(Fields f, StateKey passed, Origin writer, long at) {
            Entry state = entry == null ? Entry.ABSENT : entry;
            boolean isShort = state.isOnly(at);
            int kind =
                    f.varint(entry == null ? 1 : isShort ? 0 : state.context().size() + 1, 0, Integer.MAX_VALUE);
            if (kind == 1) return null;
            if (kind == 0) {
                Value value = (isShort ? state.siblings().getFirst() : Sibling.EXAMPLE)
                        .value()
                        .pass(f);
                return f.isReading() ? Entry.of(new Sibling(writer, at, 0, value)) : state;
            }
            Entry read = state.pass(f, passed, state.context().pass(f, kind - 1));
            f.check(!f.isReading() || read.context().covers(writer, at));
            return read;
        }
    }

    /** The newest version that this segment names. */
    long last() {
        return items.isEmpty() ? to : Math.max(to, items.getLast().version());
    }

    Segment pass(Fields f) {
        Origin by = origin.pass(f);
        long start = f.varint(from, 0, Origin.MAX_VERSION);
        List<Item> all = new ArrayList<>();
        Iterator<Item> own = items.iterator();
        long before = start;
        for (Item next; (next = (own.hasNext() ? own.next() : Item.END).pass(f, by, before)) != null; ) {
            all.add(next);
            before = next.version();
        }
        long end = start + f.varint(to - from, 0, Origin.MAX_VERSION - start);
        long needed = f.varint(need, 0, Origin.MAX_VERSION);
        return new Segment(by, start, end, needed, f.varint(forgotten, 0, Origin.MAX_VERSION), all);
    }

    /** Writes what follows the items, for {@link DeltaPacker}, which writes one item after another. */
    static void end(Fields out, long length, long need, long forgotten) {
        for (long each : new long[] {0, length, need, forgotten}) out.varint(each, 0, Origin.MAX_VERSION);
    }

    /** A segment without updates, for a peer that must compare all entries if it has completed less than {@code forgotten}. */
    static Segment forgotten(Origin origin, long from, long forgotten) {
        return new Segment(origin, from, from, 0, forgotten, List.of());
    }
}
