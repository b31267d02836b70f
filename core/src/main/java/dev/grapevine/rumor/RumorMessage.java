package dev.grapevine.rumor;

import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.List;

/** The rumor protocol's messages. A source is one process of a node and numbers its rumors from 1. */
public sealed interface RumorMessage extends Encodable {
    /** Sequence numbers are {@code 1..2^62}. */
    long MAX_SEQUENCE = 1L << 62;

    /** Maximum number of hops that are counted. */
    int MAX_HOPS = 65_535;

    /** Consecutive rumors of one source. */
    record Range(long first, long last) {}

    /** Rumors of one source, as ascending, non-adjacent ranges. */
    record SourceRanges(long source, List<Range> ranges) implements Encodable {
        private static final Range START = new Range(0, 0);

        @Override
        public SourceRanges visitFields(Fields f) {
            return new SourceRanges(f.i64(source), f.deltaList(ranges, Integer.MAX_VALUE, 2, START, (range, before) -> {
                long minGap = before.last() == 0 ? 1 : 2;
                long first =
                        before.last() + f.varint(range.first() - before.last(), minGap, MAX_SEQUENCE - before.last());
                return new Range(first, first + f.varint(range.last() - range.first(), 0, MAX_SEQUENCE - first));
            }));
        }
    }

    /**
     * The rumors that the sender has from sources between {@code low} and {@code high}.
     *
     * @param pull whether the receiver should offer what the sender lacks
     * @param push whether the receiver may request what it lacks
     * @param complete whether all sources in this range are listed; otherwise only those with hot rumors
     */
    record Digest(boolean pull, boolean push, boolean complete, long low, long high, List<SourceRanges> sources)
            implements RumorMessage {
        /** Maximum size in bytes of a digest, excluding its source entries. */
        static final int OVERHEAD_BYTES = 2 + 16 + 3;

        private boolean coversAllSources() {
            return low == Long.MIN_VALUE && high == Long.MAX_VALUE;
        }
    }

    /** Requests these rumors. */
    record Request(List<SourceRanges> sources) implements RumorMessage {}

    /**
     * A rumor in transit.
     *
     * @param ageMillis time since it was published
     * @param hops how often it was forwarded before it reached the sender
     * @param origin the name of the node that published it
     */
    record Payload(long source, long sequence, long ageMillis, int hops, String origin, byte[] payload)
            implements Encodable {
        Payload withAgeAndHops(long millis, int hops) {
            return new Payload(source, sequence, millis, hops, origin, payload);
        }

        @Override
        public Payload visitFields(Fields f) {
            return new Payload(
                    f.i64(source),
                    f.varint(sequence, 1, MAX_SEQUENCE),
                    f.varint(ageMillis),
                    f.varint(hops, 0, MAX_HOPS),
                    f.string(origin, 0, 255),
                    f.bytes(payload, RumorProtocol.MAX_BYTES));
        }
    }

    /** Carries rumors. */
    record Payloads(List<Payload> payloads) implements RumorMessage {}

    /** One prototype per message, in wire type order. */
    final class Examples {
        private static final List<RumorMessage> ALL = List.of(
                new Digest(false, false, false, Long.MIN_VALUE, Long.MAX_VALUE, List.of()),
                new Request(List.of()),
                new Payloads(List.of()));
    }

    @Override
    default RumorMessage visitFields(Fields f) {
        return switch (f.typeTag(this, Examples.ALL)) {
            case Digest digest -> {
                int flags = (digest.pull() ? 1 : 0) | (digest.push() ? 2 : 0) | (digest.complete() ? 4 : 0);
                flags = f.u8(flags | (digest.coversAllSources() ? 8 : 0), 0, 15);
                boolean all = (flags & 8) != 0;
                long low = all ? Long.MIN_VALUE : f.i64(digest.low());
                long high = all ? Long.MAX_VALUE : f.i64(digest.high());
                Digest visited = new Digest(
                        (flags & 1) != 0, (flags & 2) != 0, (flags & 4) != 0, low, high, sources(digest.sources(), f));
                f.check(low <= high && all == visited.coversAllSources());
                yield visited;
            }
            case Request(List<SourceRanges> sources) -> new Request(sources(sources, f));
            case Payloads(List<Payload> payloads) -> {
                Payload prototype = new Payload(0, 1, 0, 0, "", new byte[0]);
                yield new Payloads(f.list(payloads, Integer.MAX_VALUE, 13, prototype));
            }
        };
    }

    private static List<SourceRanges> sources(List<SourceRanges> sources, Fields f) {
        return f.list(sources, Integer.MAX_VALUE, 9, new SourceRanges(0, List.of()));
    }

    /**
     * Reads one message.
     *
     * @throws MalformedPacketException if the bytes are not a valid message
     */
    static RumorMessage decode(ByteBuffer from) {
        return Examples.ALL.getFirst().visitFields(Fields.reader(from));
    }
}
