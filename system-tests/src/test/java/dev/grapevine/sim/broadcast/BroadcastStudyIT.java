package dev.grapevine.sim.broadcast;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.grapevine.sim.broadcast.BroadcastStudy.ProtocolCost;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the broadcast comparison at the papers' size and prints the rows of {@code docs/explanation/broadcast-comparison.md}. The
 * properties {@code broadcast.nodes} (default 10,000) and {@code grapevine.seed} change the run.
 *
 * <pre>{@code
 * scripts/maven -Plong verify -pl system-tests -am -Dit.test=BroadcastStudyIT -Dfailsafe.failIfNoSpecifiedTests=false
 * }</pre>
 */
@Tag("long")
class BroadcastStudyIT {
    private final BroadcastStudy study =
            new BroadcastStudy(Integer.getInteger("broadcast.nodes", 10_000), 20, Long.getLong("grapevine.seed", 1));

    @Test
    void treesMatchTheCoverageOfAFloodWithoutItsRedundancy() {
        List<ProtocolCost> costs = study.costs(System.out::println);
        ProtocolCost flood = costs.get(2);
        assertThat(flood.redundancy()).isCloseTo(3, within(0.1));
        for (ProtocolCost tree : costs.subList(3, 7)) {
            assertThat(tree.coverage()).as(tree.name()).isEqualTo(1);
            assertThat(tree.redundancy()).as(tree.name()).isLessThanOrEqualTo(0.01);
        }
        for (ProtocolCost topic : costs.subList(5, 7))
            assertThat(topic.lastHop()).as(topic.name()).isLessThanOrEqualTo(flood.lastHop() + 1);
    }

    @ParameterizedTest(name = "{0} % crash")
    @ValueSource(ints = {10, 20, 30, 40, 50, 60, 70, 80, 90, 95})
    void survivorsOfAMassCrashReceiveAllMessages(int percent) {
        BroadcastStudy.Crash crash = study.crash(percent);
        System.out.println(crash);
        // 0.99 is Grapevine's goal; 0.9 is HyParView's published coverage after 95 % have crashed.
        assertThat(crash.cycles()).isGreaterThanOrEqualTo(percent <= 90 ? 0.99 : 0.9);
        assertThat(crash.topics()).isEqualTo(1);
    }

    @Test
    void partialViewsRecoverWithinTwoCyclesAfterNinetyPercentCrash() {
        double[] coverage = study.views(90);
        System.out.println("Coverage before repair, after it, and after each cycle: " + Arrays.toString(coverage));
        assertThat(coverage[3]).isGreaterThanOrEqualTo(0.99);
    }

    @Test
    void partitionIsRepairedWithinTenSeconds() {
        double seconds = study.partition(200);
        System.out.println("All messages delivered " + seconds + " s after the partition healed");
        assertThat(seconds).isLessThan(10);
    }

    @Test
    void tenThousandMessagesPerSecondArriveOnceAndInOrder() {
        BroadcastStudy.Storm storm = study.storm(50, 10, 10_000, 1);
        System.out.println(storm);
        assertThat(storm.violations()).isZero();
        assertThat(storm.deliveries()).isEqualTo(storm.expected());
        assertThat(storm.received()).isLessThanOrEqualTo(1.01);
    }
}
