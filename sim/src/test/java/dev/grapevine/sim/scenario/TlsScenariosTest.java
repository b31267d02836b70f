package dev.grapevine.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The library's scenarios keep their invariants with TLS. */
class TlsScenariosTest {
    @Test
    void reusedAddressesDoNotMergeClusters() {
        withManySeeds("address-reuse", 1);
    }

    /** As many as the seed takes handshakes from at once. More have to retry, which costs it bytes too. */
    @Test
    @Tag("slow")
    void aMassJoinDoesNotCostTheSeedOneTableForEachJoiner() {
        Map<String, String> tls = Map.of("tls", "true", "nodes", "250", "duration", "5s");
        assertThat(new ScenarioRun(Scenario.read("join-storm", 1, tls)).run().violations())
                .isEmpty();
    }

    @Tag("nightly")
    @ParameterizedTest
    @CsvSource({"networks, 20", "failover, 5", "two-clusters, 1"})
    void withManySeeds(String scenario, int seeds) {
        for (int seed = 1; seed <= seeds; seed++)
            assertThat(new ScenarioRun(Scenario.read(scenario, seed, Map.of("tls", "true")))
                            .run()
                            .violations())
                    .as("seed %d", seed)
                    .isEmpty();
    }
}
