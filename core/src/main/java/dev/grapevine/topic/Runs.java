package dev.grapevine.topic;

import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Headers;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Run}s of a batch, packed into arrays that are stored and sent as they are. A copy may omit the bodies of topics
 * that its receiver does not need. It always has all headers, so the receiver knows exactly what it lacks.
 *
 * <p>The headers of messages, as opposed to those of runs, are in {@link HeaderTable}s. These are trailing fields, so a
 * version that does not know them delivers and forwards the messages without them.
 *
 * @param count of the messages, including omitted ones; not on the wire
 * @param presentCount of those that are not omitted; not on the wire
 * @param fullBytes the size of all headers, bodies and tables, including omitted ones; not on the wire
 * @param buckets the {@linkplain TopicFilter#bucket bucket} of each run, so that filters need not parse the headers; not on the wire
 * @param headers for each run the topic, and as varints the first sequence number, the count and the size of the body
 * @param omitted a bit for each run, as in {@link BitSet#toByteArray}
 * @param bodies the {@link Messages#bytes} of the other runs
 * @param tableSizes for each run the size of its {@link Messages#headerTable} in two bytes; empty if no message has headers
 * @param tables those of the runs that are not omitted
 */
public record Runs(
        int count,
        int presentCount,
        int fullBytes,
        char[] buckets,
        byte[] headers,
        byte[] omitted,
        byte[] bodies,
        byte[] tableSizes,
        byte[] tables)
        implements Encodable {
    private static final byte[] NONE = Headers.NONE;
    private static final char[] NO_BUCKETS = {};
    private static final int MIN_HEADER_BYTES = 5;

    /** Packs a single run of any size, or several that fit {@link Messages#MAX_BATCH_BYTES}. */
    public static Runs of(List<Run> runs) {
        Fields headers = Fields.growingWriter();
        char[] buckets = new char[runs.size()];
        List<ByteBuffer> bodies = new ArrayList<>(runs.size());
        int count = 0;
        boolean hasTables = false;
        for (Run run : runs) {
            byte[] topic = run.topic().getBytes(StandardCharsets.UTF_8);
            buckets[bodies.size()] = (char) TopicFilter.bucket(topic, 0, topic.length);
            headers.bytes(topic, Run.MAX_TOPIC_BYTES);
            headers.varint(run.firstSequence());
            headers.varint(run.messages().count());
            headers.varint(run.messages().bytes().length);
            bodies.add(ByteBuffer.wrap(run.messages().bytes()));
            count += run.messages().count();
            hasTables |= run.messages().headerTable().length > 0;
        }
        byte[] joined = join(bodies);
        Runs packed = new Runs(
                count,
                count,
                headers.position() + joined.length,
                buckets,
                headers.toByteArray(),
                NONE,
                joined,
                NONE,
                NONE);
        return hasTables ? packed.withTablesOf(runs) : packed;
    }

    private Runs withTablesOf(List<Run> runs) {
        ByteBuffer sizes = ByteBuffer.allocate(Character.BYTES * runs.size());
        for (Run run : runs) sizes.putChar((char) run.messages().headerTable().length);
        byte[] joined = join(runs.stream()
                .map(run -> ByteBuffer.wrap(run.messages().headerTable()))
                .toList());
        return new Runs(
                count,
                presentCount,
                fullBytes + sizes.capacity() + joined.length,
                buckets,
                headers,
                omitted,
                bodies,
                sizes.array(),
                joined);
    }

    // It keeps fullBytes, by which a retained batch is accounted for.
    private Runs withoutTables() {
        return new Runs(count, presentCount, fullBytes, buckets, headers, omitted, bodies, NONE, NONE);
    }

    // A whole array is not copied, so the messages of a batch with one topic never are.
    private static byte[] join(List<ByteBuffer> parts) {
        int bytes = 0;
        for (ByteBuffer part : parts) bytes += part.remaining();
        if (parts.size() == 1 && parts.getFirst().capacity() == bytes)
            return parts.getFirst().array();
        ByteBuffer joined = ByteBuffer.allocate(bytes);
        for (ByteBuffer part : parts) joined.put(part);
        return joined.array();
    }

    Cursor cursor() {
        return new Cursor(this);
    }

    /** Returns a cursor that must not be asked for bodies or buckets. */
    static Cursor cursor(byte[] headers) {
        return new Runs(0, 0, 0, NO_BUCKETS, headers, NONE, NONE, NONE, NONE).cursor();
    }

    int presentBytes() {
        return headers.length + bodies.length + tableSizes.length + tables.length;
    }

    /** Returns whether a body of one of these topics is omitted. */
    boolean lacks(TopicFilter topics) {
        if (omitted.length == 0) return false;
        for (int run = 0; run < buckets.length; run++)
            if (!isPresent(run) && topics.contains(buckets[run])) return true;
        return false;
    }

    /** Returns whether it has the bodies of these buckets, and no others. */
    boolean hasExactly(IntPredicate wanted) {
        for (int run = 0; run < buckets.length; run++) if (isPresent(run) != wanted.test(buckets[run])) return false;
        return true;
    }

    private boolean isPresent(int run) {
        return run / 8 >= omitted.length || (omitted[run / 8] >> run % 8 & 1) == 0;
    }

    /** Returns a copy with only the bodies of these buckets. */
    Runs filter(IntPredicate wanted) {
        return select(run -> run.isPresent() && wanted.test(run.bucket()) ? run : null);
    }

    /** Returns a copy that also has the bodies of another copy. */
    Runs merge(Runs other) {
        if (!Arrays.equals(headers, other.headers)) return this;
        // One of them has come through a member that does not know the headers of messages.
        if (!Arrays.equals(tableSizes, other.tableSizes)) return withoutTables().merge(other.withoutTables());
        Cursor theirs = other.cursor();
        return select(ours -> {
            Cursor run = theirs.next() && theirs.isPresent() ? theirs : ours;
            return run.isPresent() ? run : null;
        });
    }

    private Runs select(Function<Cursor, @Nullable Cursor> sourceOf) {
        List<ByteBuffer> selected = new ArrayList<>();
        List<ByteBuffer> selectedTables = tableSizes.length == 0 ? null : new ArrayList<>();
        BitSet without = new BitSet();
        int present = 0;
        for (Cursor run = cursor(); run.next(); ) {
            Cursor source = sourceOf.apply(run);
            if (source == null) {
                without.set(run.index);
            } else {
                selected.add(source.body());
                if (selectedTables != null) selectedTables.add(source.table());
                present += run.count;
            }
        }
        byte[] bits = without.toByteArray();
        return Arrays.equals(bits, omitted)
                ? this
                : new Runs(
                        count,
                        present,
                        fullBytes,
                        buckets,
                        headers,
                        bits,
                        join(selected),
                        tableSizes,
                        selectedTables == null ? NONE : join(selectedTables));
    }

    @Override
    public Runs visitFields(Fields f) {
        Runs visited = new Runs(
                0,
                0,
                0,
                NO_BUCKETS,
                f.bytes(headers, Messages.MAX_BATCH_BYTES),
                f.bytes(omitted, Messages.MAX_BATCH_BYTES / 8),
                f.bytes(bodies, TopicMessage.MAX_BYTES),
                visitTrailing(tableSizes, f),
                visitTrailing(tables, f));
        return f.isReading() ? visited.validate(f) : this;
    }

    private byte[] visitTrailing(byte[] bytes, Fields f) {
        return f.hasMore(tableSizes.length > 0) ? f.bytes(bytes, Messages.MAX_BATCH_BYTES) : NONE;
    }

    /** Checks arrays from the network, and returns them with their totals and buckets. */
    private Runs validate(Fields f) {
        int messages = 0;
        int present = 0;
        int bodyBytes = 0;
        int tableBytes = 0;
        char[] found = new char[headers.length / MIN_HEADER_BYTES];
        Cursor run = cursor();
        while (run.next()) {
            messages += run.count;
            if (run.isPresent()) present += run.count;
            bodyBytes += run.bodyBytes;
            f.check(run.hasValidTopic() && run.firstSequence > 0 && run.count > 0);
            found[run.index] = (char) TopicFilter.bucket(headers, run.topicOffset, run.topicBytes);
            f.check(run.count <= Math.max(1, run.bodyBytes));
            f.check(bodyBytes <= TopicMessage.MAX_BYTES && run.bodyEnd <= bodies.length);
            if (run.isPresent() && run.count > 1) f.check(Messages.fill(run.count, run.body()));
            tableBytes += run.tableBytes();
            f.check(tableBytes <= Messages.MAX_BATCH_BYTES && run.tableEnd <= tables.length);
            if (run.isPresent() && run.tableBytes() > 0)
                new HeaderTable(run.table().slice()).check(run.count, f);
        }
        f.check(messages > 0 && run.bodyEnd == bodies.length && omitted.length <= run.index / 8 + 1);
        f.check(run.tableEnd == tables.length);
        f.check(tableSizes.length == 0 || tableSizes.length == Character.BYTES * (run.index + 1));
        int bytes = headers.length + bodyBytes + tableSizes.length + tableBytes;
        return new Runs(
                messages,
                present,
                bytes,
                Arrays.copyOf(found, run.index + 1),
                headers,
                omitted,
                bodies,
                tableSizes,
                tables);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Runs runs
                && Arrays.equals(headers, runs.headers)
                && Arrays.equals(omitted, runs.omitted)
                && Arrays.equals(bodies, runs.bodies)
                && Arrays.equals(tableSizes, runs.tableSizes)
                && Arrays.equals(tables, runs.tables);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(headers);
    }

    /** Visits the runs in order. */
    static final class Cursor {
        private final Runs runs;
        private final ByteBuffer rest;
        private int index = -1;
        private int topicOffset;
        private int topicBytes;
        private long firstSequence;
        private int count;
        private int bodyBytes;
        private int bodyEnd;
        private int tableEnd;

        private Cursor(Runs runs) {
            this.runs = runs;
            rest = ByteBuffer.wrap(runs.headers);
        }

        /** Moves to the next run. Returns false if there is none. */
        boolean next() {
            if (!rest.hasRemaining()) return false;
            index++;
            topicBytes = (int) Wire.varint(rest, Run.MAX_TOPIC_BYTES);
            Wire.require(rest, topicBytes);
            topicOffset = rest.position();
            rest.position(topicOffset + topicBytes);
            firstSequence = Wire.varint(rest, TopicMessage.MAX_NUMBER);
            count = (int) Wire.varint(rest, Messages.MAX_BATCH_BYTES);
            bodyBytes = (int) Wire.varint(rest, TopicMessage.MAX_BYTES);
            if (isPresent()) {
                bodyEnd += bodyBytes;
                tableEnd += tableBytes();
            }
            return true;
        }

        // Malformed UTF-8 grows when it is decoded, and the name must still fit when this node sends it.
        private boolean hasValidTopic() {
            return topicBytes > 0
                    && (3 * topicBytes <= Run.MAX_TOPIC_BYTES || Wire.utf8Size(topic()) <= Run.MAX_TOPIC_BYTES);
        }

        String topic() {
            return new String(runs.headers, topicOffset, topicBytes, StandardCharsets.UTF_8);
        }

        int bucket() {
            return runs.buckets[index];
        }

        long firstSequence() {
            return firstSequence;
        }

        long lastSequence() {
            return Math.min(firstSequence + count - 1, TopicMessage.MAX_NUMBER);
        }

        boolean isPresent() {
            return runs.isPresent(index);
        }

        /** Returns the messages of a run that is present. They do not keep those of other topics in memory. */
        Messages messages() {
            return new Messages(
                    count, range(runs.bodies, bodyEnd, bodyBytes), range(runs.tables, tableEnd, tableBytes()));
        }

        private static byte[] range(byte[] all, int end, int length) {
            return length == all.length ? all : Arrays.copyOfRange(all, end - length, end);
        }

        private int tableBytes() {
            int offset = Character.BYTES * index;
            return offset + Character.BYTES > runs.tableSizes.length
                    ? 0
                    : ByteBuffer.wrap(runs.tableSizes).getChar(offset);
        }

        private ByteBuffer table() {
            return ByteBuffer.wrap(runs.tables, tableEnd - tableBytes(), tableBytes());
        }

        private ByteBuffer body() {
            return ByteBuffer.wrap(runs.bodies, bodyEnd - bodyBytes, bodyBytes);
        }
    }
}
