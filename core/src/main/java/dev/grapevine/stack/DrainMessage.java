package dev.grapevine.stack;

import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.List;

/** A leaving node's list of what it must hand over, or a member's response with the prefixes that it holds. */
record DrainMessage(Kind kind, List<Item> items) implements Encodable {
    /** How long a member that took over data counts as responsible for it. By then it has spread. */
    static final int MAX_ADOPT_MILLIS = 300_000;

    private static final long MAX_SEQUENCE = 1L << 62;
    private static final List<Kind> KINDS = List.of(Kind.values());

    /** A request, or a response that says whether its sender is leaving too. */
    enum Kind {
        REQUEST,
        STAYING,
        LEAVING,
        /** Staying, but its initial sync is not complete. */
        SYNCING
    }

    /**
     * A range of the protocol with this number on the wire.
     *
     * @param adoptMillis for how long the receiver must drain this source if it leaves; 0 in a response
     */
    record Item(int protocol, SequenceRange range, int adoptMillis) implements Encodable {
        @Override
        public Item visitFields(Fields f) {
            int number = f.u8(protocol);
            long source = f.i64(range.source());
            long first = f.varint(range.first(), 1, MAX_SEQUENCE);
            long last = first + f.varint(range.last() - range.first(), 0, MAX_SEQUENCE - first);
            return new Item(number, new SequenceRange(source, first, last), f.varint(adoptMillis, 0, MAX_ADOPT_MILLIS));
        }
    }

    static DrainMessage decode(ByteBuffer from) {
        return new DrainMessage(Kind.REQUEST, List.of()).visitFields(Fields.reader(from));
    }

    @Override
    public DrainMessage visitFields(Fields f) {
        Item prototype = new Item(0, new SequenceRange(0, 1, 1), 0);
        return new DrainMessage(f.enumValue(kind, KINDS), f.list(items, Integer.MAX_VALUE, 12, prototype));
    }
}
