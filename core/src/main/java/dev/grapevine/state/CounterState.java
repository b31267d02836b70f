package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The PN-counter CRDT. A counter is a collection with one key per process (a <em>run</em> of a node) that changed it,
 * written only by that process. Totals merge by maximum, and the counter's value is their sum.
 *
 * <p>Old runs are folded into one more key per node, its <em>base</em>, which stands for all runs up to a generation.
 * That would hide a run, or a later total of one, that arrives afterwards; {@link CounterCompactor} rules it out first.
 */
public final class CounterState {
    /** Maximum magnitude of one increment. */
    public static final long MAX_DELTA = 1L << 40;

    /** The newest runs of a node are not folded, in case a member that nobody lists any more has more of them. */
    private static final int UNFOLDED_RUNS = 8;

    private static final char RUN_SEPARATOR = '\0';

    private record Sum(long increments, long decrements) {
        static final Sum NONE = new Sum(0, 0);

        Sum max(Sum other) {
            return new Sum(Math.max(increments, other.increments), Math.max(decrements, other.decrements));
        }

        Sum plus(Sum other) {
            return new Sum(plus(increments, other.increments), plus(decrements, other.decrements));
        }

        private static long plus(long sum, long amount) {
            return Math.min(sum, Long.MAX_VALUE - amount) + amount;
        }
    }

    /**
     * One node's totals: one per recent generation, and one combined total for all generations up to {@code
     * foldedUpTo}.
     */
    private static final class NodeTotals {
        long foldedUpTo;
        Sum folded = Sum.NONE;
        final TreeMap<Long, Sum> byGeneration = new TreeMap<>();

        static NodeTotals of(@Nullable Entry entry) {
            return of(entry == null ? List.of() : List.of(entry));
        }

        static NodeTotals of(Collection<Entry> entries) {
            NodeTotals merged = new NodeTotals();
            for (Entry entry : entries) merged.join(entry);
            return merged;
        }

        void join(Entry entry) {
            for (Sibling sibling : entry.siblings()) join(read(sibling.value().bytes()));
        }

        // Decodes the totals. Invalid bytes from a peer count as zero.
        private static NodeTotals read(byte[] bytes) {
            NodeTotals totals = new NodeTotals();
            try {
                ByteBuffer from = ByteBuffer.wrap(bytes);
                totals.foldedUpTo = Wire.varint(from, Origin.MAX_GENERATION);
                totals.folded = sum(from);
                while (from.hasRemaining())
                    totals.byGeneration.put(Wire.varint(from, Origin.MAX_GENERATION), sum(from));
                return totals;
            } catch (MalformedPacketException e) {
                return new NodeTotals();
            }
        }

        private static Sum sum(ByteBuffer from) {
            return new Sum(Wire.varint(from, Long.MAX_VALUE), Wire.varint(from, Long.MAX_VALUE));
        }

        private void join(NodeTotals other) {
            if (other.foldedUpTo == foldedUpTo) folded = folded.max(other.folded);
            else if (other.foldedUpTo > foldedUpTo) folded = other.folded;
            foldedUpTo = Math.max(foldedUpTo, other.foldedUpTo);
            other.byGeneration.forEach((generation, sum) -> byGeneration.merge(generation, sum, Sum::max));
            byGeneration.headMap(foldedUpTo, true).clear();
        }

        void add(long generation, Sum step) {
            if (generation > foldedUpTo) byGeneration.merge(generation, step, Sum::plus);
            else folded = folded.plus(step); // the clock was set back
        }

        /** Folds all but the newest runs. */
        void fold() {
            while (byGeneration.size() > UNFOLDED_RUNS) {
                Map.Entry<Long, Sum> oldest = byGeneration.pollFirstEntry();
                foldedUpTo = oldest.getKey();
                folded = folded.plus(oldest.getValue());
            }
        }

        Sum total() {
            Sum total = folded;
            for (Sum sum : byGeneration.values()) total = total.plus(sum);
            return total;
        }

        byte[] bytes() {
            Fields out = Fields.growingWriter();
            write(out, foldedUpTo, folded);
            byGeneration.forEach((generation, sum) -> write(out, generation, sum));
            return out.toByteArray();
        }

        private static void write(Fields out, long generation, Sum sum) {
            for (long number : new long[] {generation, sum.increments, sum.decrements}) out.varint(number);
        }
    }

    private CounterState() {}

    static StateKey baseKey(String counter, String node) {
        return StateKey.shared(Namespaces.counter(counter), node);
    }

    private static StateKey runKey(StateKey base, long generation) {
        return StateKey.shared(base.namespace(), base.name() + RUN_SEPARATOR + Long.toString(generation, 36));
    }

    private static NavigableMap<StateKey, Entry> runs(StateStore store, StateKey base) {
        String prefix = base.name() + RUN_SEPARATOR;
        NavigableMap<StateKey, Entry> runs = new TreeMap<>();
        Namespaces.forEachEntry(store, base.namespace(), (key, entry) -> {
            if (key.name().startsWith(prefix)) runs.put(key, entry);
        });
        return runs;
    }

    /** Returns the counter's value in this store; 0 if it was never changed. Any thread may call this. */
    public static long value(StateStore store, String counter) {
        Map<String, NodeTotals> byNode = new LinkedHashMap<>();
        Namespaces.forEachEntry(store, Namespaces.counter(counter), (key, entry) -> {
            int end = key.name().indexOf(RUN_SEPARATOR);
            String node = end < 0 ? key.name() : key.name().substring(0, end);
            byNode.computeIfAbsent(node, absent -> new NodeTotals()).join(entry);
        });
        // Runs may have been folded and deleted after their base was visited, so the bases are read again.
        byNode.forEach((node, totals) -> totals.join(NodeTotals.of(store.get(baseKey(counter, node)))));
        long value = 0;
        for (NodeTotals totals : byNode.values()) {
            Sum total = totals.total();
            value += total.increments - total.decrements;
        }
        return value;
    }

    /** Returns the key to which this generation of a node adds. */
    static StateKey keyFor(StateStore store, StateKey base, long generation) {
        return generation > NodeTotals.of(store.get(base)).foldedUpTo ? runKey(base, generation) : base;
    }

    /** Returns the new value of the entry at {@link #keyFor} after {@code generation} added {@code delta}. */
    static byte[] add(@Nullable Entry totals, long generation, long delta) {
        NodeTotals sums = NodeTotals.of(totals);
        sums.add(generation, delta >= 0 ? new Sum(delta, 0) : new Sum(0, -delta));
        return sums.bytes();
    }

    /** Returns whether a node has more run keys than it needs. */
    static boolean needsCompaction(StateStore store, StateKey base) {
        return runs(store, base).values().stream().filter(Entry::hasValue).count() > UNFOLDED_RUNS;
    }

    /** Returns the run keys that the base already includes. */
    static List<StateKey> foldedRuns(StateStore store, StateKey base) {
        long foldedUpTo = NodeTotals.of(store.get(base)).foldedUpTo;
        List<StateKey> folded = new ArrayList<>();
        runs(store, base).forEach((key, entry) -> {
            if (entry.hasValue()
                    && NodeTotals.of(entry)
                            .byGeneration
                            .tailMap(foldedUpTo, false)
                            .isEmpty()) folded.add(key);
        });
        return folded;
    }

    /** Returns a new value for the base that includes more runs, all before {@code generation}; null for none. */
    static byte @Nullable [] fold(StateStore store, StateKey base, long generation) {
        NodeTotals before = NodeTotals.of(store.get(base));
        NodeTotals all = NodeTotals.of(runs(store, base).values());
        all.join(before);
        all.fold();
        if (all.foldedUpTo == before.foldedUpTo || all.foldedUpTo >= generation) return null;
        all.byGeneration.keySet().retainAll(before.byGeneration.keySet()); // the others have their own keys
        return all.bytes();
    }

    /** Returns a hash, never 0, of all counters' values whose writers have ended. */
    static long hashOfEnded(StateStore store, Predicate<Origin> hasEnded) {
        long[] hash = {0};
        store.visible.table.forEach(Namespaces::isCounter, (key, entry) -> {
            for (Sibling sibling : entry.siblings()) if (hasEnded.test(sibling.origin())) hash[0] ^= sibling.hash();
        });
        return hash[0] | 1;
    }
}
