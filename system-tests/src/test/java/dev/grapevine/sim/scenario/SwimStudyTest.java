package dev.grapevine.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SwimStudyTest {
    @Test
    @Tag("nightly")
    void realNodesProbeACrashedMemberWithinTwoPeriodsAndSendAPingAndAnAckEach() {
        List<SwimStudy.Comparison> comparisons = SwimStudy.run(10, 200, 5);
        assertThat(comparisons).hasSize(3).allMatch(comparison -> comparison.deviation() <= 4);
        assertThat(comparisons.getFirst().reference()).isCloseTo(1.5301, within(0.00005)); // theory, finite n
        assertThat(comparisons.getFirst().sd()).isBetween(0.3, 0.45);
    }

    @Test
    void wrongExpectedValueFailsTheCheck() {
        SwimStudy.Comparison comparison = new SwimStudy.Comparison("periods", 10, 2, 2, 0, 1.48, 0.8, 200);
        assertThat(comparison.deviation()).isGreaterThan(4);
    }
}
