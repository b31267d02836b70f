package dev.grapevine.query;

import dev.grapevine.membership.Member;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.NamesSender;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The query protocol's messages. They carry member names instead of addresses, so that a forged packet cannot redirect
 * a response.
 */
public sealed interface QueryMessage extends Encodable, NamesSender {
    /** Maximum size in bytes of a query's name. */
    int MAX_NAME_BYTES = 64;

    /** Maximum payload size of a request or response. */
    int MAX_PAYLOAD_BYTES = 1024;

    /** Maximum number of tags in a request. */
    int MAX_TAGS = 16;

    /** Maximum size in bytes of a key or value in a filter. */
    int MAX_TAG_BYTES = 255;

    /**
     * A query request.
     *
     * @param relay the member that relayed it; empty if it came directly
     * @param remainingMillis time until the sender's deadline
     * @param tags that the receiver must have
     */
    record Request(
            long id,
            String sender,
            String relay,
            String name,
            int remainingMillis,
            Map<String, String> tags,
            byte[] payload)
            implements QueryMessage {
        public Request {
            tags = new TreeMap<>(tags); // sorted, for a canonical encoding
        }

        Request via(String relay) {
            return new Request(id, sender, relay, name, remainingMillis, tags, payload);
        }

        private Request visitBody(Fields f) {
            return new Request(
                    f.i64(id),
                    f.string(sender, 1, Member.MAX_NAME_BYTES),
                    f.string(relay, 0, Member.MAX_NAME_BYTES),
                    f.string(name, 1, MAX_NAME_BYTES),
                    f.varint(remainingMillis, 0, Integer.MAX_VALUE),
                    f.stringMap(tags, MAX_TAGS, MAX_TAG_BYTES),
                    f.bytes(payload, MAX_PAYLOAD_BYTES));
        }
    }

    /** Asks a relay to forward this request to {@code target}. */
    record Relay(String target, Request request) implements QueryMessage {}

    /** An ack, or a response if {@code hasPayload}. Goes to the sender or to the relay that forwarded the request. */
    record Response(long id, String sender, String member, boolean hasPayload, byte[] payload)
            implements QueryMessage {}

    /** One prototype per message, in wire type order. */
    final class Examples {
        private static final Request EMPTY = new Request(0, "", "", "", 0, Map.of(), new byte[0]);
        private static final List<QueryMessage> ALL =
                List.of(EMPTY, new Relay("", EMPTY), new Response(0, "", "", false, new byte[0]));
    }

    @Override
    default QueryMessage visitFields(Fields f) {
        return switch (f.typeTag(this, Examples.ALL)) {
            case Request request -> request.visitBody(f);
            case Relay(String target, Request request) ->
                new Relay(f.string(target, 1, Member.MAX_NAME_BYTES), request.visitBody(f));
            case Response(long id, String sender, String member, boolean hasPayload, byte[] payload) ->
                new Response(
                        f.i64(id),
                        f.string(sender, 1, Member.MAX_NAME_BYTES),
                        f.string(member, 1, Member.MAX_NAME_BYTES),
                        f.flag(hasPayload),
                        f.bytes(payload, MAX_PAYLOAD_BYTES));
        };
    }

    /**
     * Reads one message.
     *
     * @throws MalformedPacketException if the bytes are not a valid message
     */
    static QueryMessage decode(ByteBuffer from) {
        return Examples.ALL.getFirst().visitFields(Fields.reader(from));
    }

    @Override
    default @Nullable String senderName() {
        return switch (this) {
            case Request request -> request.relay().isEmpty() ? request.sender() : request.relay();
            case Relay relay -> relay.request().sender();
            default -> null; // a response may be relayed
        };
    }
}
