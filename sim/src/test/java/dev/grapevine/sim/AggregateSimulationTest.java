package dev.grapevine.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.grapevine.aggregate.AggregateCommand;
import dev.grapevine.aggregate.AggregateCompleted;
import dev.grapevine.core.AggregateResult;
import dev.grapevine.core.Effect;
import dev.grapevine.swim.MemberCommand;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests aggregates on complete nodes over a lossy network. */
class AggregateSimulationTest {
    private static final int NODES = 24;

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = 1)
    @Tag("slow")
    void sumConvergesDespiteLossAndCrashes(long seed) {
        Simulation sim = Simulation.of(seed);
        sim.network().link(Link.LAN.loss(0.1));
        for (int i = 0; i < NODES; i++) sim.add(TestNodes::lan);
        Map<Integer, AggregateResult> results = new LinkedHashMap<>();
        sim.onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (effect instanceof Effect.Publish(AggregateCompleted(AggregateResult result)))
                    results.put(host.index(), result);
            }
        });
        String first = sim.hosts().getFirst().address().toString();
        for (Host host : sim.hosts()) sim.command(host, new MemberCommand.Join(List.of(first)));
        sim.runFor(Duration.ofSeconds(10));
        double sum = 0;
        for (Host host : sim.hosts()) {
            sim.command(host, new AggregateCommand.Contribute("load", host.index()));
            sum += host.index();
        }
        sim.runFor(Duration.ofSeconds(20));
        assertEstimates(results, NODES, sum);
        for (int i = 0; i < 4; i++) {
            sim.crash(sim.hosts().get(NODES - 1 - i));
            results.remove(NODES - 1 - i);
            sum -= NODES - 1 - i;
        }
        sim.runFor(Duration.ofSeconds(60)); // the crashes are detected, and an epoch that began afterwards ends
        assertEstimates(results, NODES - 4, sum);
    }

    private static void assertEstimates(Map<Integer, AggregateResult> results, int nodes, double sum) {
        assertThat(results).hasSize(nodes);
        for (AggregateResult result : results.values()) {
            assertThat(result.nodes()).isCloseTo(nodes, within(nodes * 0.01));
            assertThat(result.sum()).isCloseTo(sum, within(sum * 0.01));
        }
    }
}
