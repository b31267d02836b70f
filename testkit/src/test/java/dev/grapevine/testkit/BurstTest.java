package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

class BurstTest {
    private static final int MESSAGES = 500;
    private static final int SURVIVORS = 47;

    @GrapevineTest(nodes = 50, seeds = 4)
    void branchesBelowKilledMembersDoNotWaitForAVerdict(SimulatedCluster cluster) {
        cluster.runFor(Duration.ofSeconds(5));
        AtomicInteger delivered = new AtomicInteger();
        for (int i = 0; i < SURVIVORS; i++)
            cluster.node(i).topic("t").subscribe(message -> delivered.incrementAndGet());
        cluster.loss(0.05);
        for (int i = 0; i < MESSAGES; i++) {
            if (i == MESSAGES / 2) for (int victim = SURVIVORS; victim < 50; victim++) cluster.crash(victim);
            cluster.node(3).topic("t").publish(new byte[128]);
            if (i % 4 == 3) cluster.runFor(Duration.ofMillis(1));
        }
        cluster.runFor(Duration.ofMillis(300));
        assertThat(delivered).hasValueGreaterThan(SURVIVORS * MESSAGES * 99 / 100);
        cluster.runFor(Duration.ofSeconds(5));
        assertThat(delivered).hasValue(SURVIVORS * MESSAGES);
    }
}
