package dev.grapevine.transport.engine;

import static dev.grapevine.transport.EncryptionMode.ACCEPT;
import static dev.grapevine.transport.EncryptionMode.PREFER;
import static dev.grapevine.transport.EncryptionMode.REQUIRE;
import static dev.grapevine.transport.engine.Delivery.DIRECT;
import static dev.grapevine.transport.engine.TransportNet.SECOND;
import static dev.grapevine.transport.engine.TransportNet.TIMEOUT;
import static dev.grapevine.transport.engine.TransportNet.message;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Effect;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.engine.TransportNet.Node;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Fields;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes keep talking while encryption is turned on or a key is rotated, and send no plaintext that they need not. */
@Tag("mutation")
class EncryptionChangeTest {
    private static final EncryptionKeys KEYS = EncryptionKeys.of(key(1));

    private final TransportNet net = new TransportNet();

    private static byte[] key(int value) {
        byte[] key = new byte[EncryptionKeys.KEY_BYTES];
        Arrays.fill(key, (byte) value);
        return key;
    }

    @ParameterizedTest
    @EnumSource(names = {"ACCEPT", "PREFER"})
    void aReplyIsEncryptedIfTheRequestWas(EncryptionMode mode) {
        Node server = net.add(KEYS, mode);
        server.onMessage = from -> server.write(from.replyTo(), 20, DIRECT);
        for (Node client : List.of(net.add(), net.add(KEYS, REQUIRE))) {
            client.send(server, 10, DIRECT);
            net.run(TIMEOUT);
            assertThat(client.received).containsExactly(20);
        }
    }

    @Test
    void aPlaintextRequestCausesNoPlaintextToOthers() {
        Node server = net.add(KEYS, PREFER);
        Node other = net.add(KEYS, REQUIRE);
        server.onMessage = from -> server.write(other.address(), 20, DIRECT);
        net.add().send(server, 10, DIRECT);
        net.run(TIMEOUT);
        assertThat(server.effects(Effect.SendDatagram.class))
                .allMatch(sent -> Envelope.claimsEncryption(sent.packet()));
        assertThat(other.received).containsExactly(20);
    }

    @Test
    void aConnectionIsAnsweredWithTheKeyThatOpenedIt() {
        Node server = net.add(KEYS.install(key(2)).use(key(2)), REQUIRE);
        Node client = net.add(KEYS, REQUIRE);
        server.onMessage = from -> server.transport.reply(from.exchange(), message(20));
        client.act(t -> t.exchange(server.address(), 0, message(10), SECOND));
        net.run(TIMEOUT);
        assertThat(client.received).containsExactly(20);
    }

    private static void relay(Node from, Node via, Node to) {
        relay(from, via, to, DIRECT);
    }

    private static void relay(Node from, Node via, Node to, Delivery delivery) {
        Fields body = Fields.growingWriter();
        message(10).visitFields(body);
        var forward = new TransportMessage.Forward(to.address(), body.toByteArray());
        from.act(t -> t.send(via.address(), Transport.MESSAGE_TYPE, forward, delivery));
    }

    @Test
    void relayedPlaintextDoesNotPassForEncrypted() {
        Node lenient = net.add(KEYS, PREFER);
        Node strict = net.add(KEYS, REQUIRE);
        relay(net.add(), lenient, strict);
        net.run(TIMEOUT);
        assertThat(strict.received).isEmpty();

        relay(net.add(KEYS, REQUIRE), lenient, strict);
        net.run(TIMEOUT);
        assertThat(strict.received).containsExactly(10);
    }

    @Test
    void aRelayDoesNotDecryptForANodeWithoutTheKey() {
        Node keyless = net.add();
        relay(net.add(KEYS, REQUIRE), net.add(KEYS, EncryptionMode.ACCEPT), keyless);
        net.run(TIMEOUT);
        assertThat(keyless.received).isEmpty();
    }

    /** Makes the relay find out that only TCP reaches a node, and leaves a plaintext connection open. */
    private void blockUdp(Node relay, Node to) {
        relay.losesUdpTo = to::equals;
        relay.act(t -> t.verifyPath(to.address()));
        net.run(4 * TIMEOUT);
        assertThat(relay.transport.usesTcp(to.address())).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRelayThatSendsPlaintextForwardsEncryptedWhatHasArrivedSo(boolean overTcp) {
        Node relay = net.add(KEYS, ACCEPT);
        Node receiver = net.add(KEYS, PREFER);
        if (overTcp) blockUdp(relay, receiver);
        List<Boolean> wasEncrypted = new ArrayList<>();
        receiver.onMessage = from -> wasEncrypted.add(!receiver.transport.wouldUpgrade());

        relay(net.add(KEYS, PREFER), relay, receiver);
        net.run(TIMEOUT);
        relay(net.add(KEYS, ACCEPT), relay, receiver);
        net.run(TIMEOUT);

        assertThat(wasEncrypted).containsExactly(true, false);
    }

    @Test
    void aRelayDoesNotDecryptOverTcpForANodeWithoutTheKey() {
        Node relay = net.add(KEYS, ACCEPT);
        Node keyless = net.add();
        blockUdp(relay, keyless);
        relay(net.add(KEYS, PREFER), relay, keyless);
        net.run(TIMEOUT);
        assertThat(keyless.received).isEmpty();
    }

    /** Or encrypted traffic would outlast the last node that prefers it, and not reach one that has given up its key. */
    @Test
    void anEncryptedHopOfARelayIsNotUsedForTheWayBack() {
        Node relay = net.add(KEYS, ACCEPT);
        Node receiver = net.add(KEYS, ACCEPT);
        Node keyless = net.add();
        blockUdp(relay, receiver);
        net.update(receiver, receiver.self.withGeneration(receiver.self.generation() + 1));
        net.run(10 * TransportNet.HOP); // the restart ends the plaintext connection
        relay(net.add(KEYS, PREFER), relay, receiver);
        net.run(TIMEOUT);
        assertThat(receiver.received).containsExactly(10);

        relay(receiver, relay, keyless, Delivery.RELIABLE);
        net.run(TIMEOUT);
        assertThat(keyless.received).containsExactly(10);
    }

    @Test
    void aPlaintextConnectionIsNotUsedForTheWayBack() {
        Node lenient = net.add(KEYS, PREFER);
        Node keyless = net.add();
        keyless.send(lenient, 10, Delivery.RELIABLE);
        net.run(TIMEOUT);
        lenient.send(keyless, 20, Delivery.RELIABLE);
        net.run(TIMEOUT);
        assertThat(keyless.received).isEmpty();
    }
}
