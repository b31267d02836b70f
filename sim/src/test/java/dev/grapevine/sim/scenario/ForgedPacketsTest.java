package dev.grapevine.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.sim.TestRuns;
import dev.grapevine.sim.internal.Rng;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Without a key, an attacker can make a node believe anything, but must not make it crash, hang or grow. */
class ForgedPacketsTest {
    private static final long SECOND = 1_000_000_000L;

    private static final String SCENARIO = """
            nodes = 5
            seeds = 3
            duration = 4m
            state { persistent = true, await-fraction = 0.1 }
            writes = [
              { kind = multi-value, at = 5s, for = 60s, every = 5s, delete-fraction = 0.3 }
              { kind = lww, at = 5s, for = 60s, every = 5s, delete-fraction = 0.3 }
              { kind = node-state, at = 5s, for = 60s, every = 5s }
            ]
            faults = [
              { kind = publish, at = 5s, for = 60s, every = 1s }
              { kind = restart, at = 35s }
              { kind = restart, at = 70s, without-disk = true }
            ]
            expect { converged-within = 2m, memory-ratio = 5 }
            """;

    static LongStream seeds() {
        return TestRuns.seeds(1, 2, 40);
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    @Tag("slow")
    void aClusterRecoversFromPacketsWithExtremeValues(long seed) {
        // A ring is never idle, so only a cluster without one has a bound on its traffic.
        Map<String, String> settings =
                seed % 2 == 0 ? Map.of("ring-expected-members", "3") : Map.of("expect.idle-bytes", "500");
        ScenarioRun run = new ScenarioRun(Scenario.read("forged", SCENARIO, seed, settings));
        PacketCapture attacker = PacketCapture.on(run.simulation(), 2_000);
        RandomGenerator random = Rng.generator(seed);
        run.runUntilNanos(random.nextLong(20, 60) * SECOND);

        int forged = attacker.replayMutated(1_000, random, new ExtremeValueMutator("sim0", random));

        assertThat(forged).isEqualTo(1_000);
        assertThat(run.run().violations())
                .filteredOn(violation -> !violation.invariant().equals("no-spurious-delivery")) // a forged rumor
                .isEmpty();
    }
}
