package dev.grapevine.state;

import static dev.grapevine.state.ThreeReplicas.ALL;
import static dev.grapevine.state.ThreeReplicas.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Explorer;
import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.core.TestRuns;
import dev.grapevine.protocol.SmallScope;
import dev.grapevine.protocol.SmallScope.Bounds;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The members fold the ended runs of a counter while it is changed and deleted. Each change adds another power of four,
 * so the value shows which changes count, and how often. A set of changes is written as their sum.
 */
class CounterScopeTest {
    private static final List<Bounds> BOUNDS = TestRuns.scope(
            List.of(new Bounds(3, 2, 0), new Bounds(4, 1, 1)), List.of(new Bounds(12, 2, 1), new Bounds(4, 3, 0)));
    private static final List<Integer> NODES = List.of(0, 1, 2);
    private static final String COUNTER = "counter";
    private static final String FOLD_AMONG_FAULTS = "a fold among the faults";

    private enum Step {
        FIRST_PARTITION,
        SECOND_PARTITION
    }

    @Test
    @Tag("slow")
    void eachChangeCountsOnceUntilItIsDeleted() {
        World past = new World(new ThreeReplicas(new Limits(Map.of(Limit.COUNTER_RUNS, 2)), 120 * SECOND), 0);
        // Three folds, of which the first is old enough to become the sum.
        for (int round = 0; round < 4; round++) {
            for (int node : ALL) past.replicas.restart(node);
            past.replicas.net.run(20 * SECOND);
            for (int node : ALL) past.add(node);
            past.replicas.net.run(20 * SECOND);
        }

        Explorer.Search search =
                Explorer.explore(explorer -> new World(past.replicas.restartedCopy(), past.made).run(explorer));

        assertThat(search.schedules()).isGreaterThan(250);
        assertThat(search.reached()).contains(FOLD_AMONG_FAULTS, CoverageProbe.COUNTER_WATERMARK_RAISED);
    }

    /** One member after another is cut off, while all add, some restart, and one may delete. The limits are the usual ones. */
    @Test
    @Tag("slow")
    void aShiftingPartitionLosesNoChangeAndUndoesNoDelete() {
        Explorer.Search search =
                Explorer.explore(explorer -> new World(new ThreeReplicas(Limits.DEFAULT), 0).runShifting(explorer));

        assertThat(search.schedules()).isGreaterThan(100);
        assertThat(search.reached()).contains(CoverageProbe.COUNTER_FOLDED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aChangeThatOvertakesTheDeleteBeforeItCounts(boolean isChangedMeanwhile) {
        World world = foldIntoADeletedRun();
        if (isChangedMeanwhile) world.add(2);
        world.replicas.net.heal();
        world.replicas.net.run(35 * SECOND);
        world.requireExactValues();

        world.delete(1);
        world.replicas.net.run(35 * SECOND);
        assertThat(world.entries(0)).isEmpty();
    }

    @Test
    void aSecondDeleteRemovesAChangeThatHasOutlastedTheFirst() {
        World world = foldIntoADeletedRun();
        var net = world.replicas.net;
        net.heal();
        assertThat(net.runUntil(() -> world.value(0) == 0 && world.value(2) == 0, 35 * SECOND))
                .as("the change is only in the ledger of the deleted run")
                .isTrue();
        net.partition(0, 0, 1);
        world.delete(2);
        world.deleted = world.made;
        net.run(10 * SECOND);
        assertThat(world.value(0)).as("the majority has kept it").isPositive();
        net.heal();
        net.run(35 * SECOND);

        world.requireExactValues();
    }

    /** Restarts never end, so the ledger is rewritten long before the horizon reaches any write of it. */
    @Test
    void aCounterNamesOnlyTheRunsOfAboutOneSeparation() {
        int restartsPerSeparation = 12;
        long pauseNanos = 25 * SECOND;
        ThreeReplicas replicas = new ThreeReplicas(Limits.DEFAULT, restartsPerSeparation * pauseNanos);
        int restarts = 5 * restartsPerSeparation;
        for (int i = 0; i < restarts; i++) {
            replicas.restart(2);
            replicas.net.run(pauseNanos);
            replicas.write(2, new StateCommand.Increment(COUNTER, 1));
            replicas.net.run(SECOND);
            assertThat(foldedRuns(replicas)).isLessThan(2L * restartsPerSeparation);
        }
        assertThat(foldedRuns(replicas)).isPositive();

        replicas.net.run(2 * restartsPerSeparation * pauseNanos);
        assertThat(foldedRuns(replicas)).isZero();
        assertThat(CounterState.value(replicas.store(0), COUNTER)).isEqualTo(restarts);
    }

    private static long foldedRuns(ThreeReplicas replicas) {
        return CounterState.entries(replicas.store(0), Namespaces.counter(COUNTER)).values().stream()
                .flatMap(entry -> CounterRun.ledgersIn(entry).stream())
                .mapToLong(ledger -> ledger.runs().size())
                .sum();
    }

    @Test
    void resettingACounterOftenCostsTheSameEachTime() {
        ThreeReplicas replicas = new ThreeReplicas(Limits.DEFAULT);
        replicas.net.run(5 * SECOND);
        Set<Long> costs = new TreeSet<>();
        for (int i = 0; i < 10; i++) {
            LocalWrite add = replicas.write(0, new StateCommand.Increment(COUNTER, 1));
            costs.add(replicas.write(0, new StateCommand.DeleteCounter(COUNTER)).version() - add.version());
        }

        assertThat(costs).as("the updates of each delete").hasSize(1);
    }

    /** So a wait for the replication of the second delete covers the first. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aDeleteRepeatsAnotherMembersThatNotAllHave(int writer) {
        World world = new World(new ThreeReplicas(Limits.DEFAULT), 0);
        var net = world.replicas.net;
        world.add(writer);
        net.run(5 * SECOND);
        net.intercept(arrival -> {
            if (arrival.to() != 2) arrival.deliver().run();
        });
        world.delete(0);
        net.run(SECOND / 10);
        LocalWrite second = world.replicas.write(1, new StateCommand.DeleteCounter(COUNTER));

        Namespaces.forEachEntry(
                world.replicas.store(1),
                Namespaces.counter(COUNTER),
                (key, entry) -> assertThat(entry.context().get(second.origin())).isEqualTo(second.version()));
    }

    /** A push can overtake its writer's earlier updates. So the majority folds a change of n2 into a run that n2 has deleted before. */
    private static World foldIntoADeletedRun() {
        World world = new World(new ThreeReplicas(new Limits(Map.of(Limit.COUNTER_RUNS, 2))), 0);
        var net = world.replicas.net;
        world.replicas.checkAlways(world::countsNothingTwice);
        for (int node : ALL) {
            world.add(node);
            net.run(5 * SECOND);
        }
        net.partition(0, 0, 1);
        net.run(SECOND);
        world.delete(2);
        net.run(5 * SECOND);

        net.intercept(arrival -> {});
        net.heal();
        net.run(SECOND);
        net.intercept(arrival -> {
            if (arrival.from() != 2
                    || arrival.message().get() instanceof StateMessage.Stamped(var at, StateMessage.Delta push)
                            && push.pullId() == 0) arrival.deliver().run();
        });
        world.add(2);
        net.run(SECOND / 10);
        assertThat(world.value(0)).as("the change without the delete").isEqualTo(world.made);

        long folds = CoverageProbe.COUNTER_FOLDED.hits();
        net.partition(0, 0, 1);
        net.intercept(arrival -> arrival.deliver().run());
        net.run(10 * SECOND);
        assertThat(CoverageProbe.COUNTER_FOLDED.hits()).isGreaterThan(folds);
        return world;
    }

    private static final class World {
        final ThreeReplicas replicas;
        final long[] checkedHashes = new long[ALL.length];
        long made;
        long kept; // the changes that no later or concurrent delete may remove
        long deleted;

        @Nullable
        LocalWrite delete;

        World(ThreeReplicas replicas, long made) {
            this.replicas = replicas;
            this.made = made;
            kept = made;
        }

        void run(Explorer explorer) {
            var scope = new SmallScope<>(explorer, replicas.net);
            replicas.checkAlways(this::countsNothingTwice);
            add(2); // so that its next change goes to a run that the others know
            scope.runUntil(arrival -> arrival.to() == 0 // the first reply to its proposal
                    && arrival.message().get() instanceof StateMessage.Stamped(var at, StateMessage.Watch ack));
            scope.allow("adds", this::add, 0, 2);
            scope.allow("deletes the counter", this::delete, 0, 2);
            scope.allow("restarts", replicas::restart, 0, 2);
            scope.allow("is cut off", node -> replicas.net.partition(0, 0, 1), 2);
            long folds = CoverageProbe.COUNTER_FOLDED.hits();
            scope.runWithFaults(explorer.choose(BOUNDS));
            if (CoverageProbe.COUNTER_FOLDED.hits() > folds) explorer.reach(FOLD_AMONG_FAULTS);
            scope.run(SECOND / 100);
            add(1); // a deleted counter shows nothing until it is changed again
            scope.run(3 * SECOND); // the majority folds without a member that is cut off
            replicas.net.heal();
            scope.settle();
            requireExactValues();
        }

        void runShifting(Explorer explorer) {
            replicas.checkAlways(this::countsNothingTwice);
            Step deleting = explorer.choose(List.of(Step.values()));
            int deleter = explorer.choose(NODES);
            int restarts = explorer.choose(List.of(0, 2));
            for (Step step : Step.values()) {
                int cutOff = explorer.choose(NODES);
                replicas.net.partition(
                        IntStream.of(ALL).map(node -> node == cutOff ? 1 : 0).toArray());
                replicas.net.run(SECOND);
                if (step == deleting) delete(deleter);
                for (int round = 0; round <= (step == Step.SECOND_PARTITION ? restarts : 0); round++)
                    for (int node : ALL) {
                        if (round > 0) replicas.restart(node);
                        replicas.net.run(SECOND);
                        add(node);
                    }
                replicas.net.run(10 * SECOND);
            }
            replicas.net.heal();
            replicas.net.run(35 * SECOND);
            requireExactValues();
        }

        void requireExactValues() {
            for (int node : ALL) {
                require(value(node) == value(0), node, "differs from n0");
                require((value(node) & kept) == kept, node, "has lost a change");
                require((value(node) & deleted) == 0, node, "counts a deleted change");
            }
        }

        void add(int node) {
            long change = made == 0 ? 1 : 4 * Long.highestOneBit(made);
            made += change;
            if (delete == null || replicas.hasSeen(node, delete)) kept += change;
            replicas.write(node, new StateCommand.Increment(COUNTER, change));
        }

        void delete(int node) {
            deleted = value(node);
            kept = 0;
            delete = replicas.write(node, new StateCommand.DeleteCounter(COUNTER));
        }

        void countsNothingTwice(int node) {
            long hash = replicas.store(node).contentHash();
            if (hash == checkedHashes[node]) return; // reading a counter takes longer than most inputs
            checkedHashes[node] = hash;
            require((value(node) & ~made) == 0, node, "counts a change twice");
        }

        Map<StateKey, Entry> entries(int node) {
            return CounterState.entries(replicas.store(node), Namespaces.counter(COUNTER));
        }

        long value(int node) {
            return CounterState.value(replicas.store(node), COUNTER);
        }

        void require(boolean holds, int node, String violation) {
            if (!holds)
                throw new AssertionError(
                        "n" + node + " " + violation + ": " + Long.toString(value(node), 4) + " in base four");
        }
    }
}
