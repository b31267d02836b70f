package dev.grapevine.stack;

import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.List;

/** The messages of {@link StalenessTracker}. */
sealed interface StalenessMessage extends Encodable {
    /** Maximum number of buckets, whose hashes still fit the smallest packet. */
    int MAX_BUCKETS = 64;

    /**
     * Asks what the receiver has.
     *
     * @param askedNanos the sender's monotonic time, which the response echoes
     * @param hashes of the sender's versions, one per bucket of origins; a power of two of them
     */
    record Request(long askedNanos, int[] hashes) implements StalenessMessage {}

    /** The sender's versions of all origins in the buckets that differ. */
    record Response(long askedNanos, List<SequenceRange> ranges) implements StalenessMessage {}

    /** Asks only for a sign of life: a {@link Pong}. */
    record Ping(long askedNanos) implements StalenessMessage {}

    /** Unlike a {@link Response} without ranges, this says nothing about the state. */
    record Pong(long askedNanos) implements StalenessMessage {}

    /** One prototype per message, in wire type order. */
    final class Examples {
        private static final List<StalenessMessage> ALL =
                List.of(new Request(0, new int[1]), new Response(0, List.of()), new Ping(0), new Pong(0));
        private static final SequenceRange RANGE = new SequenceRange(0, 0, 0);

        private Examples() {}
    }

    @Override
    default StalenessMessage visitFields(Fields f) {
        return switch (f.typeTag(this, Examples.ALL)) {
            case Request(long askedNanos, int[] hashes) ->
                new Request(
                        f.varint(askedNanos), f.ints(hashes, 1 << f.varint(log2(hashes.length), 0, log2(MAX_BUCKETS))));
            case Pong(long askedNanos) -> new Pong(f.varint(askedNanos));
            case Ping(long askedNanos) -> new Ping(f.varint(askedNanos));
            case Response(long askedNanos, List<SequenceRange> ranges) ->
                new Response(
                        f.varint(askedNanos),
                        f.list(ranges, Integer.MAX_VALUE, 10, Examples.RANGE, SequenceRange::visitFields));
        };
    }

    private static int log2(int powerOfTwo) {
        return Integer.numberOfTrailingZeros(powerOfTwo);
    }

    static StalenessMessage decode(ByteBuffer from) {
        return Examples.ALL.getFirst().visitFields(Fields.reader(from));
    }
}
