package dev.grapevine.bench.sweep;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CurveTest {
    private static final Series SERIES = new Series(Parameter.MEMBERS, Operation.PUT, false);

    @Test
    void namesOnlyTheDoublingThatCostsTooMuch() {
        assertThat(Curve.measure(SERIES, members -> members == 3 ? 2500 : members == 6 ? 1000 : 390)
                        .problems())
                .containsExactly("put, nodes 6 to 12: 2.56 times slower, from 1,000 to 390 a second");
    }

    @Test
    void oneSlowSampleIsKeptButIsNoDrop() {
        Set<Integer> seen = new HashSet<>();
        Curve curve = Curve.measure(SERIES, members -> seen.add(members) && members == 6 ? 10 : 1000);
        assertThat(curve.points().get(1).samples()).containsExactly(10.0, 1000.0, 1000.0);
        assertThat(curve.problems()).isEmpty();
    }

    @Test
    void goesOnAfterAFailure() {
        Curve curve = Curve.measure(SERIES, members -> {
            if (members == 6) throw new IOException("timed out");
            return 1000;
        });
        assertThat(curve.problems()).containsExactly("put, nodes 6: failed: timed out");
        assertThat(curve.points().getLast().perSecond()).isEqualTo(1000);
    }
}
