package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The PN-counter CRDT. A counter is a collection with one key per node that ever changed it, written only by that node.
 * Its value is the sum over all keys.
 *
 * <p>A node keeps separate totals for its last few generations and one for all earlier ones. Totals merge by maximum.
 * So a restarted node continues from the totals that it knows, and adds older ones when they arrive.
 */
public final class CounterState {
    /** Maximum magnitude of one increment. */
    public static final long MAX_DELTA = 1L << 40;

    private static final int MAX_GENERATIONS = 3;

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
            NodeTotals merged = new NodeTotals();
            if (entry != null)
                for (Sibling sibling : entry.siblings())
                    merged.join(read(sibling.value().bytes()));
            return merged;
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
            while (byGeneration.size() > MAX_GENERATIONS) {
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

    static StateKey key(String counter, String node) {
        return StateKey.shared(Namespaces.counter(counter), node);
    }

    /** Returns the counter's value in this store; 0 if it was never changed. */
    public static long value(StateStore store, String counter) {
        long value = 0;
        for (Entry entry :
                Namespaces.entriesOf(store, Namespaces.counter(counter)).values()) {
            Sum total = NodeTotals.of(entry).total();
            value += total.increments - total.decrements;
        }
        return value;
    }

    /** Returns the node's new entry value after {@code generation} added {@code delta}. */
    static byte[] add(@Nullable Entry totals, long generation, long delta) {
        NodeTotals sums = NodeTotals.of(totals);
        sums.add(generation, delta >= 0 ? new Sum(delta, 0) : new Sum(0, -delta));
        return sums.bytes();
    }
}
