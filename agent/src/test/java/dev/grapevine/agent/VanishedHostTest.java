package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Effect;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.scenario.Scenario;
import dev.grapevine.sim.scenario.ScenarioRun;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How soon DNS leaves out a host that has lost its power, and how soon its services are critical. */
class VanishedHostTest {
    private static final int SEEDS = 50;

    @ParameterizedTest(name = "{0} agents")
    @ValueSource(ints = {3, 20})
    void withinThreeSeconds(int agents) {
        List<Double> doubted = new ArrayList<>();
        List<Double> critical = new ArrayList<>();
        for (int seed = 1; seed <= SEEDS; seed++) {
            int atMillis = 15_000 + 20 * seed; // another moment of the probe period each time
            ScenarioRun run = new ScenarioRun(Scenario.read(
                    "plan",
                    seed,
                    Map.of(
                            "nodes", "" + agents,
                            "duration", "25s",
                            "faults", "[{ kind = power-off, at = " + atMillis + "ms, hosts = 1 }]")));
            Doubts doubts = new Doubts();
            run.observe(doubts);
            run.run();
            for (long nanos : doubts.firstNanos.values()) doubted.add(nanos / 1e9 - atMillis / 1e3);
            Arrays.stream(run.detectionSeconds()).forEach(critical::add);
        }
        assertThat(doubted).hasSize(SEEDS * (agents - 1)).allMatch(seconds -> seconds > 0 && seconds < 3);
        Collections.sort(critical);
        assertThat(critical).hasSameSizeAs(doubted);
        assertThat(critical.get(critical.size() * 95 / 100))
                .as("the 95th of 100 of %s", critical)
                .isLessThan(3);
    }

    /** When each agent first holds a member to be suspect or failed. */
    private static final class Doubts implements Observer {
        final Map<Host, Long> firstNanos = new HashMap<>();

        @Override
        public void performing(long atNanos, Host host, Effect effect) {
            if (effect instanceof Effect.Publish(MemberChanged change)
                    && change.member().status() != Status.ALIVE) firstNanos.putIfAbsent(host, atNanos);
        }
    }
}
