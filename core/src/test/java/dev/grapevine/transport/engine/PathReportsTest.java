package dev.grapevine.transport.engine;

import static dev.grapevine.transport.engine.Delivery.BEST_EFFORT;
import static dev.grapevine.transport.engine.TransportNet.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Members;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.Reachability;
import dev.grapevine.transport.engine.TransportNet.Node;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a node says about its paths is true of the process that is at the other end now. */
@Tag("mutation")
class PathReportsTest {
    private final TransportNet net = new TransportNet();
    private final Node a = net.add();
    private final Node b = net.add();

    private void useARelay() {
        Node relay = net.add();
        a.losesUdpTo = a.losesTcpTo = b::equals;
        a.send(b, 10, BEST_EFFORT);
        net.run(10 * SECOND);
        assertThat(a.transport.degradedPaths()).extracting(PathStatus::relay).containsExactly(relay.self.name());
    }

    @Test
    void blockedUdpIsReportedAndProbesTakeTcp() {
        assertThat(a.transport.usesTcp(b.address())).isFalse();
        a.losesUdpTo = to -> true;
        a.send(b, 10, BEST_EFFORT);
        net.run(10 * SECOND);
        assertThat(a.transport.usesTcp(b.address())).isTrue();
        assertThat(a.transport.degradedPaths()).extracting(PathStatus::udp).containsExactly(Reachability.BLOCKED);
    }

    @ParameterizedTest
    @CsvSource({"true, false", "false, true", "true, true"})
    void theReportOnAnIdlePathLastsAsLongAsItsFault(boolean losesUdp, boolean losesTcp) {
        net.add(); // a relay
        a.losesUdpTo = to -> losesUdp && to.equals(b);
        a.losesTcpTo = to -> losesTcp && to.equals(b);
        for (int second = 0; second < 20; second++) {
            a.send(b, 10, second % 2 == 0 ? BEST_EFFORT : Delivery.RELIABLE);
            net.run(SECOND);
        }
        for (int second = 0; second < 120; second++) {
            assertThat(a.transport.degradedPaths()).hasSize(1);
            net.run(SECOND);
        }

        a.losesUdpTo = a.losesTcpTo = to -> false;
        net.run(20 * SECOND);

        assertThat(a.transport.degradedPaths()).isEmpty();
    }

    @Test
    void ofManyIdlePathsOnlyAFewAreTestedAndTheOtherReportsExpire() {
        List<Node> peers = new ArrayList<>();
        for (int i = 0; i < 45; i++) peers.add(net.add());
        a.losesUdpTo = to -> true;
        for (int round = 0; round < 4; round++) {
            for (Node peer : peers) a.send(peer, 10, BEST_EFFORT);
            net.run(5 * SECOND);
        }
        assertThat(a.transport.degradedPaths()).hasSize(45);

        net.run(50 * SECOND);
        assertThat(a.transport.degradedPaths()).hasSizeBetween(10, 22);

        for (int round = 0; round < 3; round++) {
            for (Node peer : peers) a.send(peer, 10, BEST_EFFORT);
            net.run(5 * SECOND);
        }
        assertThat(a.transport.degradedPaths()).as("a use brings new evidence").hasSize(45);

        a.losesUdpTo = to -> false;
        net.run(50 * SECOND);
        assertThat(a.transport.degradedPaths()).isEmpty();
    }

    @Test
    void aRestartEndsTheReportAndTheUseOfARelay() {
        useARelay();
        a.losesUdpTo = a.losesTcpTo = to -> false;
        net.update(b, b.self.withGeneration(2000));
        assertThat(a.transport.degradedPaths()).isEmpty();
        a.effects.clear();
        a.send(b, 20, BEST_EFFORT);
        assertThat(a.effects(Effect.SendDatagram.class))
                .extracting(Effect.SendDatagram::to)
                .containsExactly(b.address());
    }

    @Test
    void aMoveEndsTheReportOnTheFormerAddress() {
        useARelay();
        net.update(b, b.self.withAddress(Members.address(9), 1));
        assertThat(a.transport.degradedPaths()).isEmpty();
    }

    @Test
    void thePathToAnAddressEndsWhenItsMemberReturnsWithItAsTheAlternate() {
        a.losesUdpTo = to -> true;
        a.send(b, 10, BEST_EFFORT);
        net.run(10 * SECOND);
        net.update(b, b.self.withStatus(Status.FAILED, 0));
        assertThat(a.transport.usesTcp(b.address())).isTrue();

        // The record of a failed member changes without an event.
        Member swapped =
                b.self.withAddress(new Address(0xFD00L << 48, 2, 7000, true), 1).withAlternateAddress(b.address());
        Member returned = swapped.withStatus(Status.ALIVE, 2);
        for (Address address : returned.addresses()) net.members.put(address, returned);
        a.act(t -> t.onMemberChanged(swapped, returned));
        a.send(b, 10, BEST_EFFORT);
        net.run(10 * SECOND);

        assertThat(a.transport.degradedPaths()).isEmpty();
    }

    @Test
    void aLeaveEndsTheReportEvenIfAFormerMemberIsStillListedAtThatAddress() {
        useARelay();
        net.members.put(
                b.address(), Members.member(8).withAddress(b.address(), 0).withStatus(Status.LEFT, 1));

        a.act(t -> t.onMemberChanged(b.self, b.self.withStatus(Status.LEFT, 1)));

        assertThat(a.transport.degradedPaths()).isEmpty();
    }

    @Test
    void aPathCheckBeyondTheLimitIsRefused() {
        List<PathStatus> results = new ArrayList<>();
        a.act(t -> {
            for (int i = 0; i <= Diagnoses.MAX_RUNNING; i++)
                assertThat(t.checkPath(b.address(), results::add)).isEqualTo(i < Diagnoses.MAX_RUNNING);
        });
        net.run(2 * SECOND);
        assertThat(results).hasSize(Diagnoses.MAX_RUNNING);
    }

    @Test
    void aMoveEndsTheReportEvenIfAFormerMemberIsStillListedAtThatAddress() {
        useARelay();
        Member before = b.self;
        Member moved = before.withAddress(Members.address(9), 1);
        net.members.put(moved.address(), moved);
        net.members.put(
                before.address(),
                Members.member(8).withAddress(before.address(), 0).withStatus(Status.LEFT, 1));

        a.act(t -> t.onMemberChanged(before, moved));

        assertThat(a.transport.degradedPaths()).isEmpty();
    }
}
