package dev.grapevine.coordination.engine;

import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.List;

/** A batch of messages on a {@link Channel}, as the request or the response of an RPC. */
public final class Frame implements Encodable {
    static final int MAX_MESSAGES = 512;

    /** The response of a node that is in another epoch. It also serves to decode frames. */
    public static final Frame NONE = new Frame(0, 0, 0, List.of());

    final long epoch;
    final long first; // the sequence number of the first message
    final long received; // how many messages the sender has from the receiver
    final List<Message> messages;

    Frame(long epoch, long first, long received, List<Message> messages) {
        this.epoch = epoch;
        this.first = first;
        this.received = received;
        this.messages = messages;
    }

    @Override
    public Frame visitFields(Fields f) {
        return new Frame(
                f.varint(epoch),
                f.varint(first),
                f.varint(received),
                f.list(messages, MAX_MESSAGES, 1, Message.PROTOTYPES.getFirst(), Frame::visit));
    }

    /** Visits a message after its length, so that a reader can skip what a later release adds. */
    private static Message visit(Message message, Fields f) {
        if (!f.isReading()) {
            f.varint(1 + message.sizeBytes());
            return visitTagged(message, f);
        }
        Fields in = Fields.reader(ByteBuffer.wrap(f.bytes(new byte[0], Integer.MAX_VALUE)));
        Message known = Fields.readKnown(() -> visitTagged(message, in));
        return known == null ? new Message.Unknown() : known;
    }

    private static Message visitTagged(Message message, Fields f) {
        return f.typeTag(message, Message.PROTOTYPES).visitFields(f);
    }
}
