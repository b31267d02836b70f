package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.WriteResult;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pods that crashed and were replaced cost nothing and count for nothing. */
class CrashLoopTest {
    @AutoClose
    private final SimulatedCluster cluster = SimulatedCluster.of(4, 1);

    private int starts = 100;

    private long idleBytes() {
        cluster.runFor(Duration.ofMinutes(10));
        long before = cluster.host(0).traffic().bytesSent();
        cluster.runFor(Duration.ofMinutes(10));
        return cluster.host(0).traffic().bytesSent() - before;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    void aCrashLoopLeavesNothingBehind(boolean keepsAddress) {
        cluster.settings(i -> Grapevine.builder("pod-" + starts++));
        cluster.seedProvider(self ->
                cluster.up().stream().map(node -> node.address().toString()).toList());
        cluster.deploy(node -> {
            node.services().registerUntilRestart(Service.named("orders").port(8080));
            return node.state().lwwMap("m", Codec.STRING).put("last", node.name());
        });
        long before = idleBytes();
        for (int i = 0; i < 50; i++) {
            cluster.crash(cluster.size() - 1);
            cluster.runFor(Duration.ofSeconds(10));
            if (keepsAddress) cluster.start(3);
            else cluster.add();
            cluster.runFor(Duration.ofSeconds(5));
        }
        assertThat(idleBytes()).isLessThan(before * 12 / 10);

        Grapevine fresh = cluster.add();
        cluster.await(fresh.initialSync(Duration.ofSeconds(5)));
        WriteResult write =
                cluster.await(fresh.state().lwwMap("m", Codec.STRING).put("k", "v"));
        assertThat(cluster.await(write.replicatedToQuorum()).members()).hasSize(5);
        assertThat(fresh.services().find("orders")).hasSize(5);
    }
}
