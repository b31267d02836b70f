package dev.grapevine.bench.app;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Measurement;
import dev.grapevine.bench.results.Results;
import dev.grapevine.bench.results.Setup;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AppTableTest {
    @Test
    void takesTheMedianOfTheRatiosToTheFastestPeerOfEachRun() {
        assertThat(ratio(new double[][] {{10, 5, 1}, {20, 1, 40}, {90, 30, 1}})).isEqualTo(2);
    }

    @Test
    void aFailureNeverFavorsGrapevine() {
        assertThat(ratio(new double[][] {{0, 5, 1}})).isZero();
        assertThat(ratio(new double[][] {{10, 0, 1}})).isNaN();
    }

    @Test
    void theReadmeNamesTheWorstWorkload() {
        List<Workload> three = Workload.DEFAULT.subList(0, 3);
        Results results =
                results(run(1, Library.GRAPEVINE, three, 2, 10, 0.5), run(1, Library.JGROUPS, three, 1, 1, 1));

        assertThat(new AppTable(results).worstAndMean())
                .contains("`" + three.get(2).name() + "`: 0.50 times the speed of JGroups");
    }

    @Test
    void coalescedWritesAreLabeledAndCountForNeitherTheMeanNorTheReadme() {
        List<Workload> two = Workload.DEFAULT.stream()
                .filter(each -> List.of("counter", "rooms-30").contains(each.name()))
                .toList();
        AppTable table =
                new AppTable(results(run(1, Library.GRAPEVINE, two, 50, 2), run(1, Library.HAZELCAST, two, 1, 1)));

        assertThat(table.all()).contains("`counter`, coalesced", "not coalesced | | | **2.00** |");
        assertThat(table.worstAndMean()).contains("mean of all 1 is 2.00");
    }

    /** Each run has the rates of Grapevine and of two peers. */
    private static double ratio(double[][] rates) {
        Workload put = Workload.ALL.stream()
                .filter(each -> each.name().equals("put-awaited"))
                .findAny()
                .orElseThrow();
        List<Library> libraries = List.of(Library.GRAPEVINE, Library.INFINISPAN, Library.HAZELCAST);
        List<Results.Run> runs = new ArrayList<>();
        for (int run = 0; run < rates.length; run++)
            for (int i = 0; i < libraries.size(); i++)
                runs.add(run(run + 1, libraries.get(i), List.of(put), rates[run][i]));
        return new AppTable(results(runs.toArray(Results.Run[]::new))).ratio(Library.GRAPEVINE, put);
    }

    /** A rate of 0 is a failure. */
    private static Results.Run run(int number, Library library, List<Workload> workloads, double... rates) {
        List<Measurement> measurements = new ArrayList<>();
        for (int i = 0; i < rates.length; i++)
            measurements.add(
                    rates[i] == 0
                            ? Measurement.failed(workloads.get(i).scenario(), "failed")
                            : Measurement.of(
                                    workloads.get(i).scenario(), Map.of(Figure.OPERATIONS_PER_SECOND, rates[i])));
        return new Results.Run(number, library, 0, 0, null, measurements);
    }

    private static Results results(Results.Run... runs) {
        return new Results(new Setup("", "", "", "", "", Map.of()), List.of(runs));
    }
}
