package dev.grapevine.rumor;

import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.List;

/** The messages of the rumor protocol. A source is one process of a node, which numbers its rumors from 1. */
public sealed interface RumorMessage extends Encodable {
    /** Sequence numbers are {@code 1..2^62}. */
    long MAX_SEQUENCE = 1L << 62;

    /** Most hops that are counted. */
    int MAX_HOPS = 65_535;

    /** Most ranges of one source in a message. */
    int MAX_RANGES = 1_000;

    /** Consecutive rumors of one source. */
    record Range(long first, long last) {}

    /** Rumors of one source, in ascending ranges that do not touch. */
    record Line(long source, List<Range> ranges) implements Encodable {
        private static final Range BEFORE = new Range(0, 0);

        @Override
        public Line visitFields(Fields f) {
            return new Line(f.i64(source), f.deltaList(ranges, MAX_RANGES, 2, BEFORE, (range, before) -> {
                long least = before.last() == 0 ? 1 : 2;
                long first =
                        before.last() + f.varint(range.first() - before.last(), least, MAX_SEQUENCE - before.last());
                return new Range(first, first + f.varint(range.last() - range.first(), 0, MAX_SEQUENCE - first));
            }));
        }
    }

    /**
     * The rumors that the sender knows, of sources between {@code low} and {@code high}.
     *
     * @param asks whether the receiver should offer what the sender lacks
     * @param offers whether the receiver may request what it lacks
     * @param complete whether the sender knows no rumors of other sources in this range; else the digest only names
     *     sources with news
     */
    record Digest(boolean asks, boolean offers, boolean complete, long low, long high, List<Line> lines)
            implements RumorMessage {
        /** Most bytes of a digest without its lines. */
        static final int OVERHEAD_BYTES = 2 + 16 + 3;

        private boolean isOfAllSources() {
            return low == Long.MIN_VALUE && high == Long.MAX_VALUE;
        }
    }

    /** Requests these rumors. */
    record Request(List<Line> lines) implements RumorMessage {}

    /**
     * A rumor on its way.
     *
     * @param ageMillis time since its origin wrote it
     * @param hops nodes that passed it on before the sender
     * @param origin the name of the node that wrote it
     */
    record Copy(long source, long sequence, long ageMillis, int hops, String origin, byte[] payload)
            implements Encodable {
        Copy after(long millis, int links) {
            return new Copy(source, sequence, millis, links, origin, payload);
        }

        @Override
        public Copy visitFields(Fields f) {
            return new Copy(
                    f.i64(source),
                    f.varint(sequence, 1, MAX_SEQUENCE),
                    f.varint(ageMillis),
                    f.varint(hops, 0, MAX_HOPS),
                    f.string(origin, 0, 255),
                    f.bytes(payload, RumorProtocol.MAX_BYTES));
        }
    }

    /** Sends rumors. */
    record Copies(List<Copy> copies) implements RumorMessage {}

    /** An example of each message, in the order of their types on the wire. */
    final class Examples {
        private static final List<RumorMessage> ALL = List.of(
                new Digest(false, false, false, Long.MIN_VALUE, Long.MAX_VALUE, List.of()),
                new Request(List.of()),
                new Copies(List.of()));
    }

    @Override
    default RumorMessage visitFields(Fields f) {
        return switch (f.typeTag(this, Examples.ALL)) {
            case Digest digest -> {
                int flags = (digest.asks() ? 1 : 0) | (digest.offers() ? 2 : 0) | (digest.complete() ? 4 : 0);
                flags = f.u8(flags | (digest.isOfAllSources() ? 8 : 0), 0, 15);
                boolean all = (flags & 8) != 0;
                long low = all ? Long.MIN_VALUE : f.i64(digest.low());
                long high = all ? Long.MAX_VALUE : f.i64(digest.high());
                Digest passed = new Digest(
                        (flags & 1) != 0, (flags & 2) != 0, (flags & 4) != 0, low, high, lines(digest.lines(), f));
                f.check(low <= high && all == passed.isOfAllSources());
                yield passed;
            }
            case Request(List<Line> lines) -> new Request(lines(lines, f));
            case Copies(List<Copy> copies) -> {
                Copy example = new Copy(0, 1, 0, 0, "", new byte[0]);
                yield new Copies(f.list(copies, Integer.MAX_VALUE, 13, example));
            }
        };
    }

    private static List<Line> lines(List<Line> lines, Fields f) {
        return f.list(lines, Integer.MAX_VALUE, 9, new Line(0, List.of()));
    }

    /**
     * Reads one message.
     *
     * @throws MalformedPacketException if these bytes are no message
     */
    static RumorMessage decode(ByteBuffer from) {
        return Examples.ALL.getFirst().visitFields(Fields.reader(from));
    }
}
