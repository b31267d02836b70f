package dev.grapevine.transport.engine;

import static dev.grapevine.transport.engine.Delivery.RELIABLE;
import static dev.grapevine.transport.engine.TransportNet.HOP;
import static dev.grapevine.transport.engine.TransportNet.SECOND;
import static dev.grapevine.transport.engine.TransportNet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.transport.engine.TransportNet.Node;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reliable messages take a channel while TCP does not reach a member. */
@Tag("mutation")
class BlockedTcpTest {
    private final TransportNet net = new TransportNet();
    private final Node a = net.add();
    private final Node b = net.add();

    @Test
    void aMessageArrivesAlthoughItsConnectionIsRefused() {
        b.refusesTcp = true;
        a.send(b, 10, RELIABLE);
        net.run(10 * HOP);
        assertThat(b.received).containsExactly(10);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 2 * PooledConnection.CONNECT_TIMEOUTS})
    void onlyTheFirstMessageWaitsForAConnection(int timeoutsLater) {
        a.losesTcpTo = to -> true;
        a.send(b, 10, RELIABLE);
        net.run(timeoutsLater * TIMEOUT);
        a.send(b, 20, RELIABLE);
        net.run(HOP);
        assertThat(b.received).containsExactly(10, 20);
    }

    @Test
    void aConnectionThatIsStillOpeningDoesNotHoldUpMessages() {
        a.losesTcpTo = to -> true;
        a.send(b, 10, RELIABLE);
        net.run(2 * PooledConnection.CONNECT_TIMEOUTS * TIMEOUT);
        a.losesUdpTo = to -> true;
        a.act(t -> t.verifyPath(b.address()));
        net.run(2 * TIMEOUT); // the check tries TCP
        a.losesUdpTo = to -> false;
        a.send(b, 20, RELIABLE);
        net.run(HOP);
        assertThat(b.received).containsExactly(10, 20);
    }

    @Test
    void whatBypassesASlowConnectionLeavesRoomOnItForAPathCheck() {
        a.connectNanos = SECOND; // a retransmitted SYN
        a.losesUdpTo = to -> true;
        a.send(b, 3 << 20, RELIABLE);
        net.run(SECOND + 4 * HOP);
        assertThat(a.transport.usesTcp(b.address())).isTrue();
    }

    @Test
    void messagesReturnToTcpInOrderAndWithoutALoss() {
        b.refusesTcp = true;
        a.losesUdpTo = to -> true;
        a.send(b, 10, RELIABLE);
        net.run(10 * HOP);
        b.send(a, 1, RELIABLE); // a connection that both can use
        net.run(10 * HOP);
        List<Boolean> overTcp = new ArrayList<>();
        b.onMessage = from -> overTcp.add(from.isTcp());
        a.send(b, 20, RELIABLE);
        a.losesUdpTo = to -> false;
        net.run(SECOND);
        assertThat(b.received).containsExactly(10, 20);
        assertThat(overTcp).containsExactly(false, true);
        assertThat(a.failures).isEmpty();
    }

    @Test
    void aBacklogReturnsToTcpWithoutAFurtherMessage() {
        b.refusesTcp = true;
        a.losesUdpTo = to -> true;
        for (int i = 0; i < 3; i++) a.send(b, 50_000 + i, RELIABLE);
        net.run(10 * HOP);
        b.send(a, 1, RELIABLE);
        net.run(10 * HOP);
        List<Boolean> overTcp = new ArrayList<>();
        b.onMessage = from -> overTcp.add(from.isTcp());

        a.losesUdpTo = to -> false;
        net.run(SECOND);

        assertThat(b.received).containsExactly(50_000, 50_001, 50_002);
        assertThat(overTcp).containsExactly(false, true, true);
        assertThat(a.failures).isEmpty();
    }

    /** The cluster counts as congested for up to a minute after a series of faults. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void duringCongestionOnlyAConfirmedPathBypassesALateConnection(boolean isConfirmed) {
        a.isCongested = true;
        a.losesTcpTo = to -> true;
        if (isConfirmed) a.act(t -> t.verifyPath(b.address()));

        a.send(b, 10, RELIABLE);
        net.run(2 * TIMEOUT);

        assertThat(b.received).hasSize(isConfirmed ? 1 : 0);
    }
}
