package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Counters that go up and down (PN-counters). A counter is a collection with one key per node that ever counted, and
 * only that node writes the key. The value is the sum over all nodes.
 *
 * <p>A node stores separate sums for its last few processes and one sum for all earlier ones. If two copies of a sum
 * differ, the larger one counts. So a restarted node continues from the sums it knows, and adds older ones when they
 * arrive.
 */
public final class CounterState {
    /** Largest step of one call. */
    public static final long MAX_STEP = 1L << 40;

    private static final int LIVES = 3;

    private record Sum(long added, long taken) {
        static final Sum NONE = new Sum(0, 0);

        Sum max(Sum other) {
            return new Sum(Math.max(added, other.added), Math.max(taken, other.taken));
        }

        Sum plus(Sum other) {
            return new Sum(plus(added, other.added), plus(taken, other.taken));
        }

        private static long plus(long sum, long more) {
            return Math.min(sum, Long.MAX_VALUE - more) + more;
        }
    }

    /** The counts of one node: a sum for each of its last processes, and one for all up to generation {@code past}. */
    private static final class Part {
        long past;
        Sum earlier = Sum.NONE;
        final TreeMap<Long, Sum> lives = new TreeMap<>();

        static Part of(@Nullable Entry entry) {
            Part all = new Part();
            if (entry != null)
                for (Sibling each : entry.siblings()) all.join(read(each.value().bytes()));
            return all;
        }

        // A peer may send invalid bytes. They count as zero.
        private static Part read(byte[] bytes) {
            Part part = new Part();
            try {
                ByteBuffer from = ByteBuffer.wrap(bytes);
                part.past = Wire.varint(from, Origin.MAX_GENERATION);
                part.earlier = sum(from);
                while (from.hasRemaining()) part.lives.put(Wire.varint(from, Origin.MAX_GENERATION), sum(from));
                return part;
            } catch (MalformedPacketException e) {
                return new Part();
            }
        }

        private static Sum sum(ByteBuffer from) {
            return new Sum(Wire.varint(from, Long.MAX_VALUE), Wire.varint(from, Long.MAX_VALUE));
        }

        private void join(Part other) {
            if (other.past == past) earlier = earlier.max(other.earlier);
            else if (other.past > past) earlier = other.earlier;
            past = Math.max(past, other.past);
            other.lives.forEach((life, sum) -> lives.merge(life, sum, Sum::max));
            lives.headMap(past, true).clear();
        }

        void add(long life, Sum step) {
            if (life > past) lives.merge(life, step, Sum::plus);
            else earlier = earlier.plus(step); // the clock was set back
            while (lives.size() > LIVES) {
                Map.Entry<Long, Sum> oldest = lives.pollFirstEntry();
                past = oldest.getKey();
                earlier = earlier.plus(oldest.getValue());
            }
        }

        Sum total() {
            Sum total = earlier;
            for (Sum each : lives.values()) total = total.plus(each);
            return total;
        }

        byte[] bytes() {
            Fields out = Fields.growingWriter();
            write(out, past, earlier);
            lives.forEach((life, sum) -> write(out, life, sum));
            return out.toByteArray();
        }

        private static void write(Fields out, long life, Sum sum) {
            for (long each : new long[] {life, sum.added, sum.taken}) out.varint(each);
        }
    }

    private CounterState() {}

    static StateKey key(String counter, String node) {
        return StateKey.shared(Namespaces.counter(counter), node);
    }

    /** The counter's value in this store, 0 if nobody has counted. */
    public static long value(StateStore store, String counter) {
        long value = 0;
        for (Entry each :
                Namespaces.entriesOf(store, Namespaces.counter(counter)).values()) {
            Sum total = Part.of(each).total();
            value += total.added - total.taken;
        }
        return value;
    }

    /** The node's new entry value after its process {@code generation} added {@code by}. */
    static byte[] add(@Nullable Entry part, long generation, long by) {
        Part sums = Part.of(part);
        sums.add(generation, by >= 0 ? new Sum(by, 0) : new Sum(0, -by));
        return sums.bytes();
    }
}
