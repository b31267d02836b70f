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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Measures how soon DNS omits a host that lost power, and how soon its services become critical. */
class HostFailureDetectionTest {
    private static final int SEEDS = 50;

    @ParameterizedTest(name = "{0} agents")
    @ValueSource(ints = {3, 20})
    @Tag("slow")
    void aPoweredOffHostIsDetectedWithinThreeSeconds(int agents) {
        List<Double> suspected = new ArrayList<>();
        List<Double> critical = new ArrayList<>();
        for (int seed = 1; seed <= SEEDS; seed++) {
            int atMillis = 15_000 + 20 * seed; // a different phase of the probe interval for each seed
            ScenarioRun run = new ScenarioRun(Scenario.read(
                    "plan",
                    seed,
                    Map.of(
                            "nodes", "" + agents,
                            "duration", "25s",
                            "faults", "[{ kind = power-off, at = " + atMillis + "ms, hosts = 1 }]")));
            FirstSuspicions suspicions = new FirstSuspicions();
            run.onEvent(suspicions);
            run.run();
            for (long nanos : suspicions.firstNanos.values()) suspected.add(nanos / 1e9 - atMillis / 1e3);
            Arrays.stream(run.detectionSeconds()).forEach(critical::add);
        }
        assertThat(suspected).hasSize(SEEDS * (agents - 1)).allMatch(seconds -> seconds > 0 && seconds < 3);
        Collections.sort(critical);
        assertThat(critical).hasSameSizeAs(suspected);
        assertThat(critical.get(critical.size() * 95 / 100))
                .as("the 95th percentile of %s", critical)
                .isLessThan(3);
    }

    /** Records when each agent first considers a member suspect or failed. */
    private static final class FirstSuspicions implements Observer {
        final Map<Host, Long> firstNanos = new HashMap<>();

        @Override
        public void performing(long atNanos, Host host, Effect effect) {
            if (effect instanceof Effect.Publish(MemberChanged change)
                    && change.member().status() != Status.ALIVE) firstNanos.putIfAbsent(host, atNanos);
        }
    }
}
