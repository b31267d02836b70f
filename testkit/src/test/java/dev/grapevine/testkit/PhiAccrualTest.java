package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;

class PhiAccrualTest {
    @GrapevineTest(nodes = 10, seeds = 3)
    @Tag("slow")
    void membersLearnHowLongAnotherOnePauses(SimulatedCluster cluster) {
        cluster.settings(number -> Grapevine.builder("node-" + number).phiAccrual(8));
        cluster.awaitJoined();
        List<Duration> failures = new ArrayList<>();
        cluster.deploy(node -> node.onMember(change -> {
            if (change.kind() == Kind.FAILED) failures.add(cluster.now());
        }));
        double highest = 0;
        for (int pause = 0; pause < 12; pause++) {
            if (pause == 6) failures.clear(); // the detectors have adapted by now
            cluster.runFor(Duration.ofMillis(15_300));
            cluster.pause(3);
            cluster.runFor(Duration.ofMillis(2_900));
            for (Grapevine node : cluster.nodes())
                highest = Math.max(highest, node.phi("node-3").orElse(0));
            cluster.runFor(Duration.ofMillis(100));
            cluster.resume(3);
        }
        assertThat(failures).isEmpty();
        assertThat(highest).isBetween(1.0, 30.0);

        cluster.powerOff(3);
        cluster.eventually(
                "all know that it failed",
                Duration.ofSeconds(12),
                () -> cluster.up().stream()
                        .allMatch(node -> node.member("node-3").orElseThrow().status() == Status.FAILED));
        assertThat(cluster.up().stream().map(node -> node.describe("node-3"))).anyMatch(why -> why.contains("phi is"));
    }
}
