package dev.grapevine.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.protocol.Subtree;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcMessage;
import dev.grapevine.rpc.Session;
import dev.grapevine.swim.Members;
import dev.grapevine.swim.Message;
import dev.grapevine.transport.engine.Admission;
import dev.grapevine.transport.engine.StreamSession;
import dev.grapevine.transport.engine.TransportMessages;
import dev.grapevine.transport.engine.TypedMessage;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.ProcessSecret;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** An admitted peer, "b", talks to a node over TLS. */
class TlsIdentityTest {
    private static final PeerIdentity CERTIFICATE = new PeerIdentity("CN=b", List.of("b"), Long.MAX_VALUE);
    private static final Address PEER = Members.address(2);
    private static final int RPC = 45;

    private final NodeMachine node = new NodeMachine(withTls(NodeNet.settings(0, null)), new SplittableRandom(1));
    private StreamSession session;
    private long stream;
    private final List<Effect> performed = new ArrayList<>();
    private final List<RequestReceived> requests = new ArrayList<>();

    TlsIdentityTest() {
        connectAs("b");
    }

    private void connectAs(String name) {
        session = StreamSession.insideTls(new Envelope("c", null, ProcessSecret.simulated(1)), 1, name);
        stream--;
        handle(new Input.StreamAccepted(stream, PEER));
        handle(new Input.StreamSecured(stream, CERTIFICATE, new byte[32]));
        handle(new Input.StreamBytes(stream, session.clientHello(0)));
        send();
    }

    private static NodeSettings withTls(NodeSettings s) {
        return new NodeSettings(
                s.cluster(),
                s.name(),
                s.generation(),
                s.address(),
                s.tags(),
                null,
                s.secret(),
                s.membership(),
                s.rumors(),
                s.knownPeers(),
                s.protocols(),
                s.transport().withTls(Admission.ANY));
    }

    private void handle(Input input) {
        Effects effects = new Effects();
        node.handle(input, 0, effects);
        performed.addAll(effects.list());
        for (Effect effect : effects.list())
            if (effect instanceof Effect.Publish(RequestReceived request)) requests.add(request);
    }

    private void send(TypedMessage... messages) {
        handle(new Input.StreamBytes(stream, session.encodeFrame(new Effects(), messages)));
    }

    private TypedMessage request(String sender, int sequence) {
        return new TypedMessage(
                RPC,
                new RpcMessage(
                        sender,
                        new Session(1, 1),
                        new Session(node.settings().generation(), 0),
                        false,
                        sequence,
                        0,
                        new RpcMessage.Body.Request(sequence, "echo", "", 1_000, 0, new byte[0], new byte[0])));
    }

    @Test
    void aRequestUnderAnotherNameIsRejected() {
        send(request("c", 1));
        assertThat(requests).isEmpty();
        assertThat(node.transport().badPackets(Reason.IMPERSONATION)).isOne();
    }

    @Test
    void aJoinUnderAnotherNameIsRejected() {
        send(TestPackets.typed(
                new Message.Join(Members.member(3), node.settings().address(), 0)));
        assertThat(node.transport().badPackets(Reason.IMPERSONATION)).isOne();
        assertThat(node.membership().liveMembers()).isOne();
    }

    @Test
    void aBroadcastCannotCarryARequest() {
        send(new TypedMessage(
                TreeBroadcast.NUMBER,
                new TreeBroadcast.Message(
                        PEER, Subtree.EMPTY, 0, RPC, request("c", 1).message())));
        assertThat(requests).isEmpty();
    }

    @Test
    void aRelayedRequestHasNoIdentityEvenIfADirectOneReleasesIt() {
        send(TransportMessages.forwardedOverTls(PEER, request("b", 2)));
        send(request("b", 1));
        assertThat(requests).extracting(RequestReceived::identity).containsExactly(CERTIFICATE, null);
    }

    @Test
    void aRelayCanNeitherChangeNorRepeatWhatHasAnIdentity() {
        send(TransportMessages.pairwiseKeysFrom(PEER));
        byte[] genuine = TransportMessages.authenticated(1, request("b", 1));

        send(TransportMessages.forwardedOverTls(PEER, genuine));
        send(TransportMessages.forwardedOverTls(PEER, withBodyOf(genuine, request("b", 2))));
        send(TransportMessages.forwardedOverTls(
                PEER, withBodyOf(TransportMessages.authenticated(2, request("b", 1)), request("b", 3))));
        send(TransportMessages.forwardedOverTls(PEER, TransportMessages.authenticated(1, request("b", 4))));
        send(TransportMessages.forwardedOverTls(
                Members.address(3), TransportMessages.authenticated(3, request("b", 5))));
        send(TransportMessages.forwardedOverTls(PEER, TransportMessages.authenticated(4, request("b", 6))));

        assertThat(requests)
                .extracting(RequestReceived::identity)
                .containsExactly(CERTIFICATE, null, null, null, null, CERTIFICATE);
    }

    private static byte[] withBodyOf(byte[] authenticated, TypedMessage message) {
        byte[] changed = authenticated.clone();
        message.encode(ByteBuffer.wrap(changed).position(changed.length - message.sizeBytes()));
        return changed;
    }

    @Test
    void aToolCannotGossipOrRelay() {
        connectAs("");
        send(TestPackets.typed(new Message.Update.Alive(Members.member(3), 0)));
        connectAs("");
        send(TransportMessages.forwardedOverTls(PEER, request("b", 1)));
        assertThat(node.membership().liveMembers()).isOne();
        assertThat(requests).isEmpty();
    }

    @Test
    void aMessageFromAnotherMembersAddressIsNotAcked() {
        send(TestPackets.typed(new Message.Update.Alive(Members.member(2), 0)));
        send(request("b", 1));
        assertThat(requests).isEmpty();
        assertThat(performed).contains(new Effect.CloseStream(stream));
        assertThat(node.transport().badPackets(Reason.ADDRESS_CONFLICT)).isOne();
    }
}
