package dev.grapevine.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.sim.epidemic.Verification;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares failure detection on complete nodes with SWIM's formulas and Lifeguard's table IV, and prints the rows. By
 * default it samples 12 of Lifeguard's combinations; {@code -Dlifeguard.cells=432 -Dlifeguard.runs=10} repeats the
 * paper's full experiment, which takes hours.
 *
 * <pre>{@code
 * scripts/maven -Plong verify -pl system-tests -am -Dit.test=FailureDetectionIT -Dfailsafe.failIfNoSpecifiedTests=false
 * }</pre>
 */
@Tag("long")
class FailureDetectionIT {
    private static final long SEED = Long.getLong("grapevine.seed", 1);

    @ParameterizedTest(name = "{0} nodes, {1} runs")
    @CsvSource({"10, 2000", "30, 600", "100, 150"})
    void probeTimesAndLoadMatchTheAnalysis(int nodes, int runs) {
        List<SwimStudy.Comparison> comparisons = SwimStudy.run(nodes, runs, SEED);
        comparisons.forEach(System.out::println);
        assertThat(comparisons).hasSize(3).allMatch(comparison -> comparison.deviation() <= Verification.LIMIT);
    }

    @Test
    void falsePositivesAreNoMoreFrequentThanWithLifeguard() {
        LifeguardSweep.published().forEach(System.out::println);
        LifeguardSweep.Row defaults = sweep(LifeguardSweep.Variant.DEFAULT);
        sweep(LifeguardSweep.Variant.PLAIN); // printed for comparison only
        assertThat(LifeguardSweep.matchesLifeguard(defaults)).as("%s", defaults).isTrue();
    }

    private static LifeguardSweep.Row sweep(LifeguardSweep.Variant variant) {
        LifeguardSweep.Row row = LifeguardSweep.run(
                variant, Integer.getInteger("lifeguard.cells", 12), Integer.getInteger("lifeguard.runs", 1), SEED);
        System.out.println(row);
        return row;
    }
}
