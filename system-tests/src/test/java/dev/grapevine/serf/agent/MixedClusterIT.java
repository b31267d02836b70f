package dev.grapevine.serf.agent;

import static dev.grapevine.serf.agent.SerfProcess.Kind.OURS;
import static dev.grapevine.serf.agent.SerfProcess.Kind.REAL;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs many agents of both kinds under CPU overload. */
@Tag("serf")
class MixedClusterIT {
    @AutoClose
    private final LoopbackAgents fixture = new LoopbackAgents();

    @Test
    void noMemberFailsInAMixedCluster() throws Exception {
        int perKind = Integer.getInteger("serf.mixed", 10);
        List<SerfProcess> agents = new ArrayList<>();
        agents.add(fixture.start(REAL, "real1"));
        for (int i = 1; i <= perKind; i++) {
            if (i > 1) agents.add(fixture.start(REAL, "real" + i, "-join=" + fixture.ip(1)));
            agents.add(fixture.start(OURS, "ours" + i, "-join=" + fixture.ip(1)));
        }
        for (SerfProcess agent : agents) agent.awaitAlive(2 * perKind);
        keepAllCoresBusy(Duration.ofSeconds(6));
        SerfProcess.Result reachable = agents.get(1).run(REAL, "reachability");
        assertThat(reachable.out()).contains("Successfully contacted all live nodes");
        for (SerfProcess agent : agents) assertThat(agent.output()).doesNotContain("EventMemberFailed");
    }

    private static void keepAllCoresBusy(Duration time) throws InterruptedException {
        List<Thread> busy = new ArrayList<>();
        long end = System.nanoTime() + time.toNanos();
        for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++)
            busy.add(Thread.ofPlatform().start(() -> {
                while (System.nanoTime() - end < 0) Thread.onSpinWait();
            }));
        for (Thread thread : busy) thread.join();
    }
}
