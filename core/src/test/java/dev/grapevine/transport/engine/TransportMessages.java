package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.transport.engine.TransportMessage.Forward;
import dev.grapevine.transport.engine.TransportMessage.Forwarded;
import dev.grapevine.transport.engine.TransportMessage.Segment;
import dev.grapevine.transport.engine.TransportMessage.SegmentAck;
import dev.grapevine.transport.engine.TransportMessage.Sender;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/** Gives tests of a whole node access to the transport's messages. */
public final class TransportMessages {
    private TransportMessages() {}

    public static Encodable sender(Address address) {
        return new Sender(address);
    }

    public static Encodable decode(ByteBuffer fields) {
        return TransportMessage.decode(fields);
    }

    /** Returns the messages that a sound network never carries. */
    public static List<Encodable> rareOnes(Address member) {
        return List.of(
                new Forward(member, new byte[3]),
                new Forwarded(member, new byte[3], Protection.NONE),
                new TransportMessage.KeyRequest(),
                new TransportMessage.UdpKeys(1, new byte[32], new byte[32]),
                new TransportMessage.Authenticator(1, 2, new byte[16]),
                new Segment(1, 0, new byte[3]),
                new SegmentAck(1, 0, 0));
    }

    /** Returns what a relay sends for a message that it has received over TLS. */
    public static TypedMessage forwardedOverTls(Address origin, TypedMessage message) {
        Fields body = Fields.growingWriter();
        message.visitFields(body);
        return forwardedOverTls(origin, body.toByteArray());
    }

    public static TypedMessage forwardedOverTls(Address origin, byte[] body) {
        return new Forwarded(origin, body, Protection.TLS).typed();
    }

    /** Returns what gives a node the keys for {@link #authenticated}. */
    public static TypedMessage[] pairwiseKeysFrom(Address sender) {
        return new TypedMessage[] {
            new Sender(sender).typed(), new TransportMessage.UdpKeys(1, new byte[32], new byte[32]).typed()
        };
    }

    /** Returns a body for a relay, as {@code docs/reference/wire-format.md} describes it. */
    public static byte[] authenticated(int counter, TypedMessage message) {
        byte[] key = Hash.hmac(new byte[32], counter);
        byte[] tag = Hash.hmac(key, ByteBuffer.wrap(Encoded.of(message).bytes()));
        Fields body = Fields.growingWriter();
        new TransportMessage.Authenticator(1, counter, Arrays.copyOf(tag, 16))
                .typed()
                .visitFields(body);
        message.visitFields(body);
        return body.toByteArray();
    }
}
