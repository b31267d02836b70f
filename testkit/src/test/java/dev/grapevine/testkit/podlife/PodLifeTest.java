package dev.grapevine.testkit.podlife;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.testkit.InMemoryArbiter;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Short runs; {@code scripts/long-runs pod-life} has whole years. */
class PodLifeTest {
    @ParameterizedTest
    @CsvSource({"1,false", "2,true", "3,false", "6,false"})
    @Tag("slow")
    void twoMonthsNeedNoOperator(int replicas, boolean hasVolumes) {
        Report report = PodLife.of(replicas)
                .replicas(replicas)
                .volumes(hasVolumes)
                .days(60)
                .run();
        assertThat(report.toString()).startsWith("PASSED").contains("rollout");
    }

    @Test
    @Tag("slow")
    void withoutAnArbiterTheRingStopsInTheSameWayEachTime() {
        PodLife life = PodLife.of(1).replicas(3).volumes(false).arbiter(false);
        Report report = life.run();
        assertThat(report.outcome()).contains("FAILED", "no quorum");
        assertThat(life.run()).isEqualTo(report);
    }

    @Test
    @Tag("slow")
    void anArbiterThatThePodsDoNotShareIsFoundOut() {
        Report report = PodLife.of(1)
                .replicas(3)
                .volumes(false)
                .settings(builder -> builder.arbiter(new InMemoryArbiter()))
                .run();
        assertThat(report.outcome()).contains("single-owner");
    }

    @Test
    void aCheckOfTheApplicationFailsTheRun() {
        Application broken = new Application() {
            @Override
            public void start(Grapevine node) {}

            @Override
            public void verify(List<Grapevine> nodes) {
                throw new AssertionError("the books do not balance");
            }
        };
        assertThat(PodLife.of(1).replicas(1).deploy(broken).run().outcome())
                .endsWith("after 30 s, the books do not balance");
    }

    /** In this seed two members begin a takeover at the same instant. */
    @Test
    @Tag("slow")
    void aSplitVoteCostsNoTime() {
        assertThat(PodLife.of(5).days(1).run().events().getFirst().recovery()).isLessThan(15);
    }

    @Test
    @Tag("slow")
    void aRunWithVolumesRepeatsExactly() {
        Application writer = node -> node.state().lwwMap("large", Codec.BYTES).put("k", new byte[100_000]);
        PodLife life = PodLife.of(2).replicas(3).volumes(true).days(30).deploy(writer);
        assertThat(life.run()).isEqualTo(life.run());
    }
}
