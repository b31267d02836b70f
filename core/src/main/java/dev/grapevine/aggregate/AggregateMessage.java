package dev.grapevine.aggregate;

import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;

/**
 * One half of an averaging exchange: a node offers its mass, and the peer replies with the flow that it took.
 *
 * @param epoch {@code 0..MAX_EPOCH}
 * @param sequence the initiator's number for this exchange; retries reuse it
 * @param leader the smallest random node id that the sender knows; the mass's weight belongs to that node
 */
public record AggregateMessage(
        String name, long epoch, boolean isFlow, int sequence, long leader, Mass mass, double min, double max)
        implements Encodable {
    /** The last epoch; the next one is 0. */
    static final long MAX_EPOCH = 0xFFFF_FFFFL;

    /** Maximum size in bytes of a name in UTF-8. */
    static final int MAX_NAME_BYTES = 64;

    /** Largest value and largest sum. Averages of such numbers can still be encoded. */
    static final double MAX_VALUE = 1e300;

    static final double MAX_SHARE = 1e30; // upper limit of a node count, weight or bucket weight

    @Override
    public AggregateMessage visitFields(Fields f) {
        return new AggregateMessage(
                f.string(name, 1, MAX_NAME_BYTES),
                f.varint(epoch, 0, MAX_EPOCH),
                f.flag(isFlow),
                f.varint(sequence, 0, Integer.MAX_VALUE),
                f.i64(leader),
                new Mass(
                        f.f64(mass.sum(), MAX_VALUE),
                        f.f64(mass.count(), MAX_SHARE),
                        f.f64(mass.nodes(), MAX_SHARE),
                        f.f64(mass.weight(), MAX_SHARE),
                        mass.histogram().visitFields(f)),
                f.f64(min, Double.POSITIVE_INFINITY),
                f.f64(max, Double.POSITIVE_INFINITY));
    }

    /**
     * Decodes one message, which must fill the buffer.
     *
     * @throws MalformedPacketException if the bytes are not a valid message, or a number is out of range
     */
    public static AggregateMessage decode(ByteBuffer from) {
        return new AggregateMessage("", 0, false, 0, 0, Mass.NO_VALUE, 0, 0).visitFields(Fields.reader(from));
    }
}
