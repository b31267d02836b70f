package dev.grapevine.coordination.engine;

import dev.grapevine.core.Limit;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;

/**
 * A batch of messages on a {@link Channel} or of {@link DirectCalls}, as the request or the response of an RPC.
 *
 * @param first the sequence number of the first message
 * @param received how many messages the sender has from the receiver
 */
public record Frame(long epoch, long first, long received, List<GroupMessage> messages) implements Encodable {
    static final int MAX_MESSAGES = Limit.MESSAGES_PER_FRAME.defaultValue();

    /** The response of a node that is in another epoch. It also serves to decode frames. */
    public static final Frame NONE = new Frame(0, 0, 0, List.of());

    /** In the order of their type tags. */
    private static final List<GroupMessage> PROTOTYPES = List.of(
            new GroupMessage.Sync(),
            new GroupMessage.Synced(),
            new GroupMessage.Acquire(0, "", Acquisition.Mode.WAIT),
            new GroupMessage.Held(0, "", 0),
            new GroupMessage.Release(0, ""),
            new GroupMessage.Granted(0, 0),
            new GroupMessage.Busy(0, "", 0),
            new GroupMessage.Released(0),
            new GroupMessage.Take(0, new Charge(0, 1, 1, 1)),
            new GroupMessage.Taken(0, ChargeResult.UNDECIDED),
            new GroupMessage.Buckets(new long[0]),
            new GroupMessage.Copy(Register.absent("")),
            new GroupMessage.Read(0, List.of(), List.of(), 0),
            new GroupMessage.ReadDone(0, new BitSet(), Clocks.NONE, 0),
            new GroupMessage.HandedOver(new BitSet()),
            new GroupMessage.Unknown(),
            new GroupMessage.Wanted(0),
            new GroupMessage.TakeDirectly(0, 0, new Charge(0, 1, 1, 1)),
            new GroupMessage.Definition("", "", ""));

    @Override
    public Frame visitFields(Fields f) {
        return new Frame(
                f.varint(epoch),
                f.varint(first),
                f.varint(received),
                f.list(messages, MAX_MESSAGES, 1, PROTOTYPES.getFirst(), Frame::visit));
    }

    /** Visits a message after its length, so that a reader can skip what a later release adds. */
    private static GroupMessage visit(GroupMessage message, Fields f) {
        if (!f.isReading()) {
            f.varint(1 + message.sizeBytes());
            return visitTagged(message, f);
        }
        Fields in = Fields.reader(ByteBuffer.wrap(f.bytes(new byte[0], Integer.MAX_VALUE)));
        GroupMessage known = Fields.readKnown(() -> visitTagged(message, in));
        return known == null ? new GroupMessage.Unknown() : known;
    }

    private static GroupMessage visitTagged(GroupMessage message, Fields f) {
        return f.typeTag(message, PROTOTYPES).visitFields(f);
    }
}
