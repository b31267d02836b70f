package dev.grapevine.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NetworkScenariosTest {
    @ParameterizedTest(name = "seed {0}, {1}")
    @CsvSource({"1, ipv4", "5, ipv6", "6, dual", "7, mixed"})
    @Tag("slow")
    void writesArriveAndNoMemberFails(long seed, String ip) {
        assertThat(violations("networks", seed, Map.of("network.ip", ip))).isEmpty();
    }

    @Tag("nightly")
    @ParameterizedTest(name = "seed {0}, {1}")
    @CsvSource({"2, ipv4", "3, ipv4", "4, ipv4", "8, mixed"})
    void alsoWithMoreSeeds(long seed, String ip) {
        writesArriveAndNoMemberFails(seed, ip);
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto", "tcp"})
    @Tag("slow")
    void reusedAddressesDoNotMergeClusters(String transport) {
        assertThat(violations("address-reuse", 1, Map.of("transport", transport)))
                .isEmpty();
    }

    private static List<Violation> violations(String scenario, long seed, Map<String, String> settings) {
        return new ScenarioRun(Scenario.read(scenario, seed, settings)).run().violations();
    }
}
