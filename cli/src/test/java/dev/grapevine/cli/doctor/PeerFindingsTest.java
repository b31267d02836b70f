package dev.grapevine.cli.doctor;

import static dev.grapevine.transport.Reachability.WORKS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.management.PeersReport.Peer;
import dev.grapevine.membership.Status;
import dev.grapevine.transport.PathStatus;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PeerFindingsTest {
    private static final Peer B = new Peer("b", Address.loopback(2), Status.ALIVE, false, "");
    private static final Peer C = new Peer("c", Address.loopback(3), Status.ALIVE, false, "");
    private static final Map<String, PathStatus> ONLY_B =
            Map.of("b", new PathStatus("b", B.address(), WORKS, WORKS, 1_400, false, null));

    @Test
    void aMemberThatStopsRespondingPartwayHasFailed() {
        Finding summary = new PeerFindings(2, List.of(B, C), ONLY_B).findings().getFirst();

        assertThat(summary.status()).isEqualTo("failed");
        assertThat(summary.cause()).isEqualTo("no-response");
        assertThat(summary.detail()).isEqualTo("checked 1 of 2 before the member stopped responding");
    }

    @Test
    void peersOutsideTheSampleAreNoProblem() {
        assertThat(new PeerFindings(2, List.of(B), ONLY_B).findings()).noneMatch(Finding::hasProblem);
        assertThat(new PeerFindings(2, List.of(), Map.of()).findings()).noneMatch(Finding::hasProblem);
    }
}
