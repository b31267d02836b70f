package dev.grapevine.bench.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Measurement;
import dev.grapevine.bench.results.Results;
import dev.grapevine.bench.results.Scenario;
import dev.grapevine.bench.results.Setup;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServiceTableTest {
    private static final Scenario SCENARIO = Workload.EXPIRING.scenario(Phase.COLD);

    /** A negative figure is a failure. */
    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            OPERATIONS_PER_SECOND;  30; 10;  5; Infinispan 10.0 | **3.00** | | 2.00 |
            OPERATIONS_PER_SECOND;  15;  5; 10; Hazelcast 10.0 | **1.50** | | 2.00, missed |
            SETTLE_SECONDS;          2;  4;  8; Infinispan 4.00 | **2.00** | | 1.00 |
            SETTLE_SECONDS;         -1;  4;  8; Infinispan 4.00 | **0** | | 1.00, missed |
            SETTLE_SECONDS;          2; -1;  8; Hazelcast 8.00 | **–** | | 1.00 |
            MISSED_PERCENT;          0;  0;  1; Infinispan 0 | **1.00** | | 1.00 |
            MISSED_PERCENT;          4;  0;  1; Infinispan 0 | **0** | | 1.00, missed |
            """)
    void aRatioAboveOneIsBetterAndAFailureNeverFavorsGrapevine(
            Figure figure, double grapevine, double infinispan, double hazelcast, String cells) {
        Results results = new Results(
                new Setup("", "", "", "", "", Map.of()),
                List.of(
                        run(Library.GRAPEVINE, figure, grapevine),
                        run(Library.INFINISPAN, figure, infinispan),
                        run(Library.HAZELCAST, figure, hazelcast)));

        assertThat(new ServiceTable(results).text()).contains(cells);
    }

    private static Results.Run run(Library library, Figure figure, double value) {
        Measurement measurement =
                value < 0 ? Measurement.failed(SCENARIO, "failed") : Measurement.of(SCENARIO, Map.of(figure, value));
        return new Results.Run(1, library, 0, 0, null, List.of(measurement));
    }
}
