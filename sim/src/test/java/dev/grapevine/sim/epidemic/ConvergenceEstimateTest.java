package dev.grapevine.sim.epidemic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConvergenceEstimateTest {
    @ParameterizedTest(name = "{0} nodes, {1}, fanout {2}: {3} periods")
    @CsvSource({
        "100, push, 1, 9.75",
        "100, push, 3, 3.37",
        "100, pull, 1, 7.03",
        "100, push-pull, 1, 4.36",
        "100, push-pull, 3, 1.52",
        "1000, push-pull, 1, 6.25",
        "1000, push-pull, 3, 2.05"
    })
    @Tag("slow")
    void meansAgreeWithAnIndependentMonteCarlo(int nodes, String exchange, int fanout, double expected) {
        ConvergenceEstimate estimate = ConvergenceEstimate.estimate(
                nodes, Exchange.of(exchange), fanout, ContactOrder.SEQUENTIAL, 1, 1, 1500, 11);
        double tolerance = 4 * estimate.sd() / Math.sqrt(estimate.runs()) + 0.02;
        assertThat(estimate.mean()).isBetween(expected - tolerance, expected + tolerance);
    }

    @Test
    void concurrentContactsConvergeSlowerThanSequentialOnes() {
        ConvergenceEstimate concurrent =
                ConvergenceEstimate.estimate(100, Exchange.PUSH_PULL, 3, ContactOrder.CONCURRENT, 1, 1, 500, 3);
        ConvergenceEstimate sequential =
                ConvergenceEstimate.estimate(100, Exchange.PUSH_PULL, 3, ContactOrder.SEQUENTIAL, 1, 1, 500, 3);
        assertThat(concurrent.mean()).isGreaterThan(sequential.mean() + 0.3);
    }

    @Test
    void aSingleNodeNeedsNoTime() {
        ConvergenceEstimate estimate =
                ConvergenceEstimate.estimate(1, Exchange.PUSH, 1, ContactOrder.CONCURRENT, 1, 1, 2, 1);
        assertThat(estimate.mean()).isZero();
        assertThat(estimate.sd()).isZero();
    }

    @Test
    void theSameSeedGivesTheSameEstimate() {
        ConvergenceEstimate first =
                ConvergenceEstimate.estimate(50, Exchange.PULL, 2, ContactOrder.CONCURRENT, 0.9, 0.8, 20, 5);
        assertThat(ConvergenceEstimate.estimate(50, Exchange.PULL, 2, ContactOrder.CONCURRENT, 0.9, 0.8, 20, 5))
                .isEqualTo(first);
        assertThat(ConvergenceEstimate.estimate(50, Exchange.PULL, 2, ContactOrder.CONCURRENT, 0.9, 0.8, 20, 6))
                .isNotEqualTo(first);
    }

    @Test
    void invalidSettingsAreRejected() {
        assertThatThrownBy(() -> ConvergenceEstimate.estimate(3, Exchange.PUSH, 3, ContactOrder.CONCURRENT, 1, 1, 2, 1))
                .hasMessageContaining("fanout");
        assertThatThrownBy(() -> ConvergenceEstimate.estimate(3, Exchange.PUSH, 1, ContactOrder.CONCURRENT, 0, 1, 2, 1))
                .hasMessageContaining("success");
    }
}
