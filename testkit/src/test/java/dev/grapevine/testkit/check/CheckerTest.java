package dev.grapevine.testkit.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.PNCounter;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Workload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CheckerTest {
    record Sold(long ticket) {}

    /** The example of the guide: a counter is no sequence. */
    private static Checker tickets() {
        Workload tickets = instance -> {
            PNCounter sold = instance.node().state().counter("sold");
            instance.record(new Sold(sold.value()));
            sold.add(1);
        };
        Invariant soldOnce = new Invariant("sold-once", (history, checks) -> {
            Set<Sold> seen = new HashSet<>();
            for (Event<Sold> sale : history.events(Sold.class))
                checks.require(seen.add(sale.fact()), sale, () -> "this ticket was sold before");
        });
        return new Checker()
                .workload("tickets", () -> tickets)
                .invariant(soldOnce)
                .only("tickets")
                .threads(1);
    }

    @Test
    void aBugOfTheUserIsFoundShrunkAndReplayed() {
        Report report = tickets().members(3).faults(4).run();

        assertThat(report.failures()).singleElement().satisfies(failure -> {
            assertThat(failure.invariant()).isEqualTo("sold-once");
            assertThat(failure.plan().chars().filter(c -> c == '('))
                    .as(failure.plan())
                    .hasSizeLessThanOrEqualTo(1);
            assertThat(failure.timeline()).anyMatch(line -> line.text().startsWith("Sold"));
            assertThat(tickets().replay(failure.plan()).failures()).containsExactly(failure);
            assertThatThrownBy(report::assertPassed).hasMessageContainingAll("sold before", failure.plan());
        });
    }

    @Test
    void aFailureThatDoesNotRepeatSaysSo() {
        AtomicBoolean hasThrown = new AtomicBoolean();
        Workload flaky = instance -> {
            if (!hasThrown.getAndSet(true)) throw new IllegalStateException("only once");
        };

        Report report = new Checker()
                .workload("flaky", () -> flaky)
                .only("flaky")
                .members(1)
                .faults(1)
                .threads(1)
                .run();

        assertThat(report.failures().getFirst().message()).contains("only once", "does not repeat");
    }

    @Test
    void aPlanDeterminesItsHistory() {
        String plan = "members=2 locks sets disks tls crash(5,3,1) partition(1, 4, 2)";

        assertThat(lines("seed=1 " + plan)).isEqualTo(lines("seed=1 " + plan)).isNotEqualTo(lines("seed=2 " + plan));
    }

    private static List<Failure.Line> lines(String plan) {
        List<Failure.Line> lines = new ArrayList<>();
        new Checker().replay(plan, lines::add);
        return lines;
    }

    @Test
    void aWorkloadThatThrowsIsAFailure() {
        Workload broken = instance -> {
            throw new IllegalStateException("out of tickets");
        };

        Report report = new Checker().workload("broken", () -> broken).replay("seed=1 members=1 broken");

        assertThat(report.failures()).singleElement().satisfies(failure -> {
            assertThat(failure.invariant()).isEqualTo("no-exception");
            assertThat(failure.message()).contains("out of tickets");
        });
    }

    @Test
    void aRingOfTheUserThatRightlyStopsIsNoFailure() {
        Workload opensRing = new Workload() {
            @Override
            public void start(Instance instance) {
                Coordination.open(instance.node(), "bank", instance.pod().ringOptions());
            }

            @Override
            public void step(Instance instance) {}
        };

        new Checker()
                .workload("bank", () -> opensRing)
                .replay("seed=3 members=1 bank three-voters")
                .assertPassed();
    }

    /** A leaving node may set its state aside a moment before it exits, and only its health tells of that. */
    @Test
    void aNodeIsSampledAtTheMomentOfItsExit() {
        Map<Instance, Double> lastSamples = new HashMap<>();
        Workload sampler = new Workload() {
            @Override
            public void step(Instance instance) {}

            @Override
            public void sample(Instance instance) {
                lastSamples.put(instance, instance.history().now());
            }
        };
        List<Double> unsampledSeconds = new ArrayList<>();
        Invariant collect = new Invariant(
                "collect",
                (history, checks) -> lastSamples.forEach((instance, at) -> {
                    if (instance.endedAt() < history.now() - 1) unsampledSeconds.add(instance.endedAt() - at);
                }));

        new Checker()
                .workload("sampler", () -> sampler)
                .invariant(collect)
                .replay("seed=3 members=3 sampler rollout(1,1,1)")
                .assertPassed();

        assertThat(unsampledSeconds).isNotEmpty().containsOnly(0.0);
    }

    @Test
    void aSearchThatHasCheckedNothingDoesNotPass() {
        Checker checker = new Checker()
                .only("sets", "crash", "zones")
                .members(1)
                .faults(1)
                .threads(1);

        assertThat(checker.time(Duration.ofNanos(1)).run().histories()).isOne();
        assertThat(checker.invariant(new Invariant("idle", (history, checks) -> {}))
                        .run()
                        .hardlyApplied())
                .containsExactly("idle");
        assertThat(new Checker().cancelWhen(() -> true).run().passed()).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "seed=1 members=2 lcoks           | lcoks",
                "seed=1 members=2 locks crash(1)  | crash(1)",
                "seed=1 members=31 locks          | 31",
                "seed=1 members=2 counter-runs=many | many"
            })
    void aMalformedPlanIsRejectedWithItsWrongPart(String plan, String wrong) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new Checker().replay(plan))
                .withMessageContaining(wrong);
    }
}
