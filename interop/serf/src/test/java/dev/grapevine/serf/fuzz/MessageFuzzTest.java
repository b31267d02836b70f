package dev.grapevine.serf.fuzz;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.wire.SerfMessage;
import org.junit.jupiter.api.Tag;

/** Fuzzes Serf's message decoder: input is either rejected or survives a round trip. */
@Tag("slow")
class MessageFuzzTest {
    @FuzzTest
    void decodedMessagesRoundTrip(byte[] input) {
        SerfMessage message;
        try {
            message = SerfMessage.decode(Bytes.of(input));
        } catch (MalformedMessageException e) {
            return;
        }
        SerfMessage again = SerfMessage.decode(message.encode());
        if (!again.equals(message)) throw new IllegalStateException(message + " became " + again);
    }
}
