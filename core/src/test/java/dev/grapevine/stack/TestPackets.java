package dev.grapevine.stack;

import dev.grapevine.membership.Member;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.swim.Message;
import dev.grapevine.transport.engine.StreamSession;
import dev.grapevine.transport.engine.TypedMessage;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.ProcessSecret;
import java.nio.ByteBuffer;

/** Parts of packets, for tests that play a peer. */
final class TestPackets {
    private TestPackets() {}

    static TypedMessage typed(Message message) {
        return new TypedMessage(message.type(), message);
    }

    /** Returns what an encrypted packet for this member is bound to, as docs/reference/encryption.md defines it. */
    static long identity(Member member) {
        return (long) MemberHashes.nameTag(member) << 32 | Hash.mix(member.generation()) >>> 32;
    }

    /** Returns the first frame of a plaintext client. */
    static ByteBuffer clientHello(String cluster) {
        return new StreamSession(new Envelope(cluster, null, ProcessSecret.simulated(1)), 1, 0).clientHello(0);
    }
}
