package dev.grapevine.transport.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.swim.Members;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.ProcessSecret;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Handshakes and address validation, between two encrypted endpoints. */
@Tag("mutation")
class UdpSessionsTest {
    private static final long SECOND = 1_000_000_000L;

    private final Endpoint a = new Endpoint(Members.member(1));
    private final Endpoint b = new Endpoint(Members.member(2));

    private static final class Endpoint implements TransportHost {
        final TransportContext context;
        final UdpSessions sessions;
        final List<Integer> receivedSizes = new ArrayList<>();
        int expectedTag;

        Endpoint(Member self) {
            EncryptionKeys keys = EncryptionKeys.of(new byte[EncryptionKeys.KEY_BYTES]);
            var config = new Transport.Config(
                    "test",
                    keys,
                    ProcessSecret.simulated(MemberHashes.identityTag(self)),
                    TransportSettings.DEFAULT,
                    SECOND,
                    1 << 20,
                    60 * SECOND);
            context = new TransportContext(config, self, this);
            context.nowNanos = 100 * SECOND;
            sessions = new UdpSessions(context, context.envelope, config.sessionIdleNanos());
        }

        void send(Endpoint to, int bytes) {
            sessions.begin(2);
            sessions.send(to.context.self.address(), ByteBuffer.allocate(bytes), false);
        }

        void receive(Address from, ByteBuffer packet) {
            sessions.begin(2);
            ByteBuffer body = sessions.decode(from, from, packet);
            if (body != null) receivedSizes.add(body.remaining());
        }

        List<ByteBuffer> takePackets() {
            List<Effect> effects = context.effects.list();
            context.effects = new Effects();
            List<ByteBuffer> packets = new ArrayList<>();
            for (Effect effect : effects)
                if (effect instanceof Effect.SendDatagram(Address to, ByteBuffer packet)) packets.add(packet);
            return packets;
        }

        @Override
        public int receiverTag(Address address) {
            return expectedTag;
        }

        @Override
        public Encodable decode(int type, ByteBuffer fields) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void onMessage(TypedMessage message, Source from) {
            throw new UnsupportedOperationException();
        }
    }

    private static void exchange(Endpoint first, Endpoint second) {
        for (int round = 0; round < 4; round++) {
            for (ByteBuffer packet : first.takePackets()) second.receive(first.context.self.address(), packet);
            for (ByteBuffer packet : second.takePackets()) first.receive(second.context.self.address(), packet);
        }
    }

    @Test
    void everyPacketThatWaitedForTheHandshakeArrives() {
        for (int bytes : List.of(10, 20, 30)) a.send(b, bytes);
        exchange(a, b);
        assertThat(b.receivedSizes).containsExactly(10, 20, 30);
    }

    @Test
    void anotherProcessAtAMembersAddressGetsNothing() {
        a.expectedTag = MemberHashes.nameTag("someone else");
        a.send(b, 10);
        exchange(a, b);
        assertThat(b.receivedSizes).isEmpty();
    }

    @Test
    void aRestartedPeerRejectsOnePacketAndGetsTheNext() {
        a.send(b, 100);
        exchange(a, b);
        Endpoint restarted = new Endpoint(b.context.self.withGeneration(2000));
        for (int bytes : List.of(200, 300)) {
            a.sessions.begin(2);
            a.sessions.onMemberSeen(b.context.self); // older than what the handshake said
            a.send(restarted, bytes);
            exchange(a, restarted);
        }
        assertThat(restarted.receivedSizes).containsExactly(300);
    }

    @Test
    void packetsThatWereDroppedWhileWaitingFreeTheirSpace() {
        for (int i = 0; i < 5; i++) {
            a.send(b, 1 << 20);
            a.context.nowNanos += 3 * SECOND;
        }
        a.takePackets();
        a.send(b, 10);
        exchange(a, b);
        assertThat(b.receivedSizes).containsExactly(10);
    }

    @Test
    void validatingSomeAddressesValidatesNoOthers() {
        for (int id = 10; id < 500; id++) a.sessions.markValidated(Members.address(id));
        for (int id = 500; id < 600; id++) {
            a.receive(Members.address(id), ByteBuffer.allocate(100));
            assertThat(a.sessions.isSenderValidated()).isFalse();
        }
    }

    @Test
    void repliesToPacketsThatCannotBeDecryptedAreRateLimited() {
        a.send(b, 100);
        exchange(a, b);
        Endpoint restarted = new Endpoint(b.context.self.withGeneration(2000));
        for (int i = 0; i < 150; i++) a.send(restarted, 100);
        for (ByteBuffer packet : a.takePackets()) restarted.receive(a.context.self.address(), packet);
        assertThat(restarted.takePackets()).hasSize(100);
    }

    @Test
    void oldPacketsStayInvalidAfterTheReplayWindowIsCleared() {
        a.send(b, 10);
        exchange(a, b);
        a.send(b, 20);
        ByteBuffer old = a.takePackets().getFirst();
        b.receive(a.context.self.address(), old);
        for (int start = 0; start < 4_200; start++) {
            a.context.envelope.renewSalt(start);
            a.send(b, 10);
            b.receive(a.context.self.address(), a.takePackets().getFirst());
            b.receive(a.context.self.address(), old);
        }
        b.context.self = b.context.self.withStatus(Status.ALIVE, 7); // any change of its record
        b.receive(a.context.self.address(), old);
        assertThat(b.receivedSizes).containsOnlyOnce(20);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRejectionFromAnotherAddressCreatesNoSession(boolean isOwn) {
        Endpoint stranger = new Endpoint(Members.member(3));
        Endpoint other = new Endpoint(Members.member(4));
        Endpoint rejecting = isOwn ? a : b;
        a.sessions.onMemberSeen(other.context.self);
        a.send(other, 100);
        rejecting.receive(stranger.context.self.address(), a.takePackets().getFirst());
        a.receive(stranger.context.self.address(), rejecting.takePackets().getFirst());

        a.send(stranger, 100);
        assertThat(a.context.envelope.binding(a.takePackets().getFirst())).isEqualTo(Envelope.Binding.UNBOUND);
    }
}
