package dev.grapevine.stack;

import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.random;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.management.ManagementCodec;
import dev.grapevine.management.ManagementMessage;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.transport.engine.StreamSession;
import dev.grapevine.transport.engine.TypedMessage;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.ProcessSecret;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A member must not become a tool against third parties, even in a plaintext cluster. */
class ManagementServerTest {
    private static final Address CLIENT = address(99);
    private static final long STREAM = -1;

    private final NodeMachine node = new NodeMachine(NodeNet.settings(0, null), random(1));
    private final Envelope envelope = new Envelope("c", null, ProcessSecret.simulated(1));

    private List<Effect> handle(Input input) {
        Effects effects = new Effects();
        node.handle(input, 0, effects);
        return List.copyOf(effects.list());
    }

    private void allow() {
        handle(new Input.CommandReceived(1, new NodeCommand.AllowDiagnosis("1.0")));
    }

    private static TypedMessage checkBack(int port) {
        return request(port, new ManagementRequest.CheckBack(0, port));
    }

    private static TypedMessage request(int id, Object request) {
        return new TypedMessage(
                ManagementMessage.TYPE, new ManagementMessage(id, false, ManagementCodec.encodeRequest(request)));
    }

    private List<Effect> sendOverTcp(Object request) {
        StreamSession session = new StreamSession(envelope, 1, 0);
        handle(new Input.StreamAccepted(STREAM, CLIENT));
        handle(new Input.StreamBytes(STREAM, session.clientHello(0)));
        handle(new Input.StreamBytes(STREAM, session.encodeFrame(new Effects())));
        return handle(new Input.StreamBytes(STREAM, session.encodeFrame(new Effects(), request(1, request))));
    }

    @Test
    void aDiagnosticRequestNeedsNoOtherThread() {
        allow();
        assertThat(sendOverTcp(new ManagementRequest.Identify()))
                .singleElement()
                .isInstanceOf(Effect.WriteStream.class);
    }

    @Test
    void anyOtherRequestIsLeftToTheNode() {
        allow();
        assertThat(sendOverTcp(new ManagementRequest.Health(false)))
                .singleElement()
                .matches(effect -> effect instanceof Effect.Publish(NodeEvent.ManagementRequested event)
                        && event.from().equals(CLIENT));
    }

    @Test
    void aRequestForTooManyChecksIsABadPacket() {
        record CheckPeers(int run, List<String> names) {}
        allow();

        List<Effect> effects = sendOverTcp(new CheckPeers(0, Collections.nCopies(17, "a")));

        assertThat(effects).contains(new Effect.CloseStream(STREAM)).noneMatch(Effect.WriteStream.class::isInstance);
        assertThat(node.transport().badPackets(MalformedPacketException.Reason.BAD_VALUE))
                .isOne();
    }

    /** Requests checks of the ports from 1 on, and returns the addresses to which the node then connects. */
    private List<Address> requestOverTcp(int ports) {
        StreamSession session = new StreamSession(envelope, 1, 0);
        handle(new Input.StreamAccepted(STREAM, CLIENT));
        handle(new Input.StreamBytes(STREAM, session.clientHello(0)));

        List<Address> probed = new ArrayList<>();
        for (int port = 1; port <= ports; port++)
            for (Effect effect :
                    handle(new Input.StreamBytes(STREAM, session.encodeFrame(new Effects(), checkBack(port)))))
                if (effect instanceof Effect.OpenStream open) probed.add(open.to());
        return probed;
    }

    @Test
    void checksGoToTheRequestersHostAndAreBounded() {
        allow();
        assertThat(requestOverTcp(100)).hasSize(16).allMatch(to -> to.host().equals(CLIENT.host()));
    }

    @Test
    void nothingIsProbedUnlessDiagnosisIsAllowed() {
        assertThat(requestOverTcp(1)).isEmpty();
    }

    @Test
    void aDatagramWhoseSourceMayBeSpoofedHasNoEffect() {
        allow();
        ByteBuffer packet = ByteBuffer.allocate(100);
        envelope.beginPacket(packet);
        checkBack(80).encode(packet);
        envelope.finishPacket(packet, 0);
        assertThat(handle(new Input.Datagram(CLIENT, packet.flip()))).isEmpty();
        assertThat(node.transport().goodPackets()).isOne();
    }
}
