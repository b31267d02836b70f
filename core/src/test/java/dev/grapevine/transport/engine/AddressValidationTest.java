package dev.grapevine.transport.engine;

import static dev.grapevine.transport.engine.Delivery.DIRECT;
import static dev.grapevine.transport.engine.Delivery.RELIABLE;
import static dev.grapevine.transport.engine.TransportNet.HOP;
import static dev.grapevine.transport.engine.TransportNet.SECOND;
import static dev.grapevine.transport.engine.TransportNet.message;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Effect;
import dev.grapevine.transport.engine.TransportNet.Node;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a sender gets whose address may be spoofed, and how it proves the address. */
@Tag("mutation")
class AddressValidationTest {
    private static final int AMPLIFICATION = 3;

    private final TransportNet net = new TransportNet();
    private final Node client = net.add();
    private final Node server = net.add();

    private static int datagramBytes(Node node) {
        return node.effects(Effect.SendDatagram.class).stream()
                .mapToInt(sent -> sent.packet().remaining())
                .sum();
    }

    private boolean provesAddress(Runnable request) {
        List<Boolean> proofs = new ArrayList<>();
        server.onMessage = from -> proofs.add(server.transport.hasProvenAddress(from));
        request.run();
        net.run(2 * SECOND);
        assertThat(proofs).isNotEmpty();
        return proofs.contains(true);
    }

    private void join() {
        client.act(t -> t.sendToAnyProcess(server.address(), message(10), false));
    }

    @Test
    void piggybackedMessagesFillAReplyOnlyUpToTheAmplificationLimit() {
        server.onMessage = from -> server.write(from.replyTo(), 10, DIRECT);
        server.onPiggyback = packer -> {
            for (int i = 0; i < 20; i++) if (!packer.test(message(50))) return;
        };
        client.send(server, 100, DIRECT);
        net.run(2 * HOP);
        assertThat(client.received).as("without waiting for a handshake").startsWith(10, 50);
        assertThat(datagramBytes(server)).isLessThanOrEqualTo(AMPLIFICATION * datagramBytes(client));
    }

    @Test
    void aDatagramProvesItsAddressOnlyAfterAHandshake() {
        assertThat(provesAddress(() -> client.send(server, 10, DIRECT))).isFalse();
        assertThat(provesAddress(this::join)).isTrue();
    }

    @Test
    void anExchangeProvesItsAddress() {
        assertThat(provesAddress(() -> client.act(t -> t.exchange(server.address(), 0, message(10), SECOND))))
                .isTrue();
    }

    @Test
    void aPooledConnectionOnlyClaimsAnAddress() {
        assertThat(provesAddress(() -> client.send(server, 10, RELIABLE))).isFalse();
    }
}
