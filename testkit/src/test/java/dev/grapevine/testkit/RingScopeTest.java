package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tries every short sequence of crashes, graceful stops, starts and partitions on a ring with three voters. */
class RingScopeTest {
    private static final int MAX_STEPS = Boolean.getBoolean("grapevine.nightly") ? 7 : 5;

    private enum Verb {
        CRASHES,
        STOPS,
        STARTS
    }

    private record Step(int node, Verb verb) {}

    @Test
    @Tag("slow")
    void aRingResumesOnceAMajorityOfTheNamesIsBack() {
        List<List<Step>> schedules = new ArrayList<>();
        extend(List.of(), schedules);

        assertThat(schedules).hasSizeGreaterThan(25);
        for (List<Step> schedule : schedules)
            try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
                OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
                for (Step step : schedule) {
                    switch (step.verb) {
                        case CRASHES -> cluster.crash(step.node);
                        case STOPS -> cluster.node(step.node).close();
                        case STARTS -> cluster.start(step.node);
                    }
                    monitor.runFor(ofMillis(300));
                }
                monitor.awaitOwners(ofSeconds(15));
            } catch (AssertionError e) {
                throw new AssertionError(schedule + ": " + e.getMessage(), e);
            }
    }

    @Test
    @Tag("slow")
    void aRingThatHasJustStartedSurvivesACrash() {
        for (int thirdStartsAfterSeconds : List.of(0, 2, 4))
            for (int victim : List.of(0, 1))
                for (int crashAfterMillis : List.of(0, 10, 1_000))
                    try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
                        OwnershipMonitor monitor = new OwnershipMonitor(cluster, 3);
                        monitor.runFor(ofSeconds(thirdStartsAfterSeconds));
                        cluster.add();
                        cluster.eventually("the ring starts", ofSeconds(10), () -> !monitor.noneOwned());
                        monitor.runFor(ofMillis(crashAfterMillis));
                        cluster.crash(victim);
                        monitor.awaitOwnersOutside(List.of(victim), ofSeconds(15));
                    }
    }

    /** The monitor checks that no key has two owners. There are five members, so each side could have two voters. */
    @Test
    @Tag("slow")
    void noSecondRingStartsWhenAMemberMovesToTheSideOfOneThatHasReapedAll() {
        for (int isolated = 0; isolated < 5; isolated++)
            for (int moving = 0; moving < 5; moving++) {
                if (moving == isolated) continue;
                try (SimulatedCluster cluster = SimulatedCluster.of(5, 1)) {
                    cluster.settings(i -> Grapevine.builder("node-" + i).reapFailedAfter(ofSeconds(20)));
                    OwnershipMonitor monitor = new OwnershipMonitor(cluster, 3);
                    monitor.runFor(ofSeconds(7));
                    Fault first = cluster.partition(isolated);
                    monitor.runFor(ofSeconds(60));
                    cluster.partition(isolated, moving);
                    first.heal();
                    monitor.runFor(ofSeconds(40));
                }
            }
    }

    /** A running ring changes its voters, so then only the return of both is certain to bring back a majority. */
    private static boolean bringsMajorityBack(List<Step> steps) {
        boolean hasStopped = steps.size() > 2 && steps.get(0).verb == Verb.CRASHES && steps.get(1).verb == Verb.CRASHES;
        return !steps.isEmpty()
                && steps.getLast().verb == Verb.STARTS
                && (hasStopped || isUp(1, steps) && isUp(2, steps));
    }

    /** Adds the schedules that begin with these steps. */
    private static void extend(List<Step> steps, List<List<Step>> schedules) {
        if (bringsMajorityBack(steps)) schedules.add(steps);
        if (steps.size() == MAX_STEPS) return;
        for (int node = 1; node <= (steps.isEmpty() ? 1 : 2); node++) // the two are alike, so the first step is on one
        for (Verb verb : isUp(node, steps) ? List.of(Verb.CRASHES, Verb.STOPS) : List.of(Verb.STARTS)) {
                List<Step> longer = new ArrayList<>(steps);
                longer.add(new Step(node, verb));
                extend(longer, schedules);
            }
    }

    private static boolean isUp(int node, List<Step> steps) {
        return steps.stream().filter(step -> step.node == node).count() % 2 == 0;
    }
}
