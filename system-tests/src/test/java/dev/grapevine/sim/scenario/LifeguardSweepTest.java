package dev.grapevine.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the harness of {@link FailureDetectionIT} without running the sweep. */
class LifeguardSweepTest {
    @ParameterizedTest(name = "{1} false positives per run in {0} runs: {2}")
    @CsvSource({
        "12, 0, true",
        "12, 0.08, true",
        "12, 0.2, false",
        "12, 2000, false",
        "4320, 0.0058, true",
        "4320, 0.02, false"
    })
    void onlyLifeguardsFalsePositiveRatePasses(int runs, double byHealthy, boolean passes) {
        var row = new LifeguardSweep.Row("Grapevine", runs, byHealthy, byHealthy, 2, 3, 4, 100);
        assertThat(LifeguardSweep.matchesLifeguard(row)).isEqualTo(passes);
    }

    @ParameterizedTest
    @EnumSource
    void variantIsAValidScenario(LifeguardSweep.Variant variant) {
        assertThat(LifeguardSweep.scenario(variant, LifeguardSweep.CELLS - 1, 1).faults)
                .hasSize(1);
    }
}
