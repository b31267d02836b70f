package dev.grapevine.bench.app;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bench.harness.Setup;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ResultsTest {
    @Test
    void takesTheMedianOfTheRatiosToTheFastestPeerOfEachRun() {
        assertThat(ratio(new double[][] {{10, 5, 1}, {20, 1, 40}, {90, 30, 1}})).isEqualTo(2);
    }

    @Test
    void aFailureNeverFavorsGrapevine() {
        assertThat(ratio(new double[][] {{0, 5, 1}})).isZero();
        assertThat(ratio(new double[][] {{10, 0, 1}})).isNaN();
    }

    /** Each run has the rates of Grapevine and of two peers; 0 is a failure. */
    private static double ratio(double[][] runs) {
        List<Library> libraries = List.of(Library.GRAPEVINE, Library.INFINISPAN, Library.HAZELCAST);
        List<Measurement> all = new ArrayList<>();
        for (int run = 0; run < runs.length; run++)
            for (int i = 0; i < libraries.size(); i++)
                all.add(new Measurement(
                        run, "put-awaited", libraries.get(i), runs[run][i], 1, runs[run][i] == 0 ? "failed" : null));
        return Results.of(new Setup("", "", "", "", "", Map.of()), all)
                .rows()
                .getFirst()
                .ratio();
    }
}
