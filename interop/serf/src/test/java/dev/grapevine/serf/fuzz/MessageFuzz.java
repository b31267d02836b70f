package dev.grapevine.serf.fuzz;

import dev.grapevine.serf.SerfMessage;
import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.msgpack.MalformedMessageException;

/** A Serf message is refused, or encodes again to bytes with the same meaning. */
public final class MessageFuzz {
    private MessageFuzz() {}

    /** Fuzzers find this method by its name. */
    public static void fuzzerTestOneInput(byte[] input) {
        SerfMessage message;
        try {
            message = SerfMessage.decode(Bytes.of(input));
        } catch (MalformedMessageException refused) {
            return;
        }
        SerfMessage again = SerfMessage.decode(message.encode());
        if (!again.equals(message)) throw new IllegalStateException(message + " became " + again);
    }
}
