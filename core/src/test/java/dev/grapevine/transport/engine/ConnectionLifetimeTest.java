package dev.grapevine.transport.engine;

import static dev.grapevine.transport.engine.Delivery.BEST_EFFORT;
import static dev.grapevine.transport.engine.Delivery.DIRECT;
import static dev.grapevine.transport.engine.Delivery.RELIABLE;
import static dev.grapevine.transport.engine.TransportNet.HOP;
import static dev.grapevine.transport.engine.TransportNet.SECOND;
import static dev.grapevine.transport.engine.TransportNet.TIMEOUT;
import static dev.grapevine.transport.engine.TransportNet.message;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Input;
import dev.grapevine.swim.Members;
import dev.grapevine.transport.engine.TransportNet.Node;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When connections are kept and when they are closed. */
@Tag("mutation")
class ConnectionLifetimeTest {
    private final TransportNet net = new TransportNet();
    private final Node a = net.add();
    private final Node b = net.add();

    private void connect() {
        a.send(b, 1, RELIABLE);
        net.run(2 * TIMEOUT);
    }

    @Test
    void closingSendsWhatIsBatched() {
        a.closeAfter(() -> a.write(b.address(), 10, DIRECT));
        net.run(HOP);
        assertThat(b.received).containsExactly(10);
    }

    @Test
    void aFullBacklogTakesMessagesAgainOnceTheSocketHasDrained() {
        connect();
        a.send(b, 5 << 20, RELIABLE);
        assertThat(a.send(b, 10, RELIABLE)).isFalse();
        a.handle(new Input.StreamDrained(a.effects(Effect.OpenStream.class).getFirst().stream()));
        assertThat(a.send(b, 10, RELIABLE)).isTrue();
    }

    @Test
    void aFullyAckedConnectionIsNotSuspectedOfAStall() {
        connect();
        a.effects.clear();
        net.run(2 * PooledConnection.STALL_TIMEOUTS * TIMEOUT);
        assertThat(a.effects).isEmpty();
    }

    @Test
    void aStalledConnectionIsKeptWhileThePeerAnswersNoOtherWay() {
        connect();
        a.send(b, 10, BEST_EFFORT); // an answer from just before the stall is no evidence
        net.run(10 * HOP);
        b.losesUdpTo = b.losesTcpTo = to -> true;
        a.send(b, 20, RELIABLE);
        net.run(2 * PooledConnection.STALL_TIMEOUTS * TIMEOUT);
        assertThat(a.failures).isEmpty();

        b.losesUdpTo = to -> false;
        net.run(2 * PooledConnection.STALL_TIMEOUTS * TIMEOUT);
        assertThat(a.failures).containsExactly(b.address());
    }

    @Test
    void whatARestartedPeerHasNotAckedIsReportedAsLostAtOnce() {
        connect();
        a.send(b, 10, RELIABLE);
        net.run(HOP);
        net.update(b, b.self.withGeneration(2000));
        assertThat(a.failures).containsExactly(b.address());
    }

    @Test
    void messagesComeFromTheNewAddressAfterAMove() {
        connect();
        List<Source> sources = new ArrayList<>();
        b.onMessage = sources::add;
        a.self = a.self.withAddress(Members.address(9), 1);
        a.send(b, 10, RELIABLE);
        net.run(TIMEOUT);
        assertThat(sources).extracting(Source::sender).containsExactly(Members.address(9));
    }

    @Test
    void aJoinOverTcpGetsSeveralReplies() {
        b.onMessage = from -> {
            for (int bytes : List.of(20, 30, 40)) b.transport.reply(from.exchange(), message(bytes));
        };
        a.act(t -> t.sendToAnyProcess(b.address(), message(10), true));
        net.run(TIMEOUT);
        assertThat(a.received).containsExactly(20, 30, 40);
    }

    @Test
    void anExchangeFailsAfterFifteenSilentSeconds() {
        a.act(t -> t.exchange(b.address(), 0, message(10), SECOND));
        net.run(14 * SECOND);
        assertThat(a.failures).isEmpty();
        net.run(2 * SECOND);
        assertThat(a.failures).containsExactly(b.address());
    }

    @Test
    void aMessageOfANewerVersionIsAckedAlsoIfItSharesItsPacketWithAnAck() {
        Encoded unknown = new Encoded(new byte[] {(byte) 200});
        b.onMessage = from -> b.transport.send(from.sender(), Transport.MESSAGE_TYPE, unknown, RELIABLE);
        a.send(b, 10, RELIABLE);
        net.run(2 * PooledConnection.STALL_TIMEOUTS * TIMEOUT);

        assertThat(b.failures).isEmpty();
        assertThat(b.effects(Effect.CloseStream.class)).isEmpty();
    }
}
