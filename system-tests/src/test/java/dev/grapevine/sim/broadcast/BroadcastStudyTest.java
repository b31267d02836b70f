package dev.grapevine.sim.broadcast;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the broadcast protocols at a tenth of the papers' cluster size. {@link BroadcastStudyIT} runs the full size.
 */
@Tag("nightly")
class BroadcastStudyTest {
    private static final BroadcastStudy STUDY = new BroadcastStudy(1_000, 6, 3);

    @Test
    void eachProtocolCostsWhatItsPaperSays() {
        List<BroadcastStudy.ProtocolCost> costs = STUDY.costs(cost -> {});
        BroadcastStudy.ProtocolCost push = costs.get(0);
        assertThat(push.coverage()).isCloseTo(0.980, within(0.01)); // 1 - s, s = e^(-4 (1 - s))
        assertThat(costs.get(1).coverage()).isGreaterThan(0.999);
        BroadcastStudy.ProtocolCost flood = costs.get(2);
        assertThat(flood.coverage()).isEqualTo(1);
        assertThat(flood.redundancy()).isCloseTo(3, within(0.05));
        for (BroadcastStudy.ProtocolCost tree : costs.subList(3, 7)) {
            assertThat(tree.coverage()).as(tree.name()).isEqualTo(1);
            assertThat(tree.redundancy()).as(tree.name()).isBetween(0.0, 0.01);
        }
        assertThat(costs.get(3).control()).isCloseTo(3, within(0.2));
        assertThat(costs.get(5).lastHop()).isLessThanOrEqualTo(flood.lastHop() + 1);
        assertThat(costs.get(6).lastHop()).isLessThanOrEqualTo(flood.lastHop() + 1);
    }

    @ParameterizedTest(name = "{0} % stop at once")
    @ValueSource(ints = {50, 95})
    void survivorsOfACrashReceiveAllMessages(int percent) {
        BroadcastStudy.Crash crash = STUDY.crash(percent);
        if (percent <= 50) assertThat(crash.before()).isCloseTo(crash.expected(), within(0.05));
        assertThat(crash.cycles()).isGreaterThan(percent <= 90 ? 0.99 : 0.9);
        assertThat(crash.topics()).isEqualTo(1);
    }

    @Test
    void aPartitionIsRepairedInSeconds() {
        assertThat(STUDY.partition(100)).isLessThan(10);
    }

    @Test
    void aStormOfMessagesArrivesInOrderAndOnce() {
        BroadcastStudy.Storm storm = STUDY.storm(20, 5, 10_000, 0.3);
        assertThat(storm.violations()).isZero();
        assertThat(storm.deliveries()).isEqualTo(storm.expected());
        assertThat(storm.received()).isLessThan(1.01);
    }
}
