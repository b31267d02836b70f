package dev.grapevine.bench.scale;

import dev.grapevine.bench.scale.Measurement.Heap;
import dev.grapevine.bench.scale.Measurement.Load;
import dev.grapevine.bench.scale.Measurement.Recovery;
import dev.grapevine.bench.scale.Measurement.Steady;
import dev.grapevine.bench.scale.Workload.Part;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.testkit.Fault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Takes one fleet through its phases: start, steady load, a mass restart, a partition. */
final class FleetRun {
    /** How long updates may still arrive after the steady load has ended. */
    static final Duration DRAIN_LIMIT = Duration.ofSeconds(30);

    /** Longer than a suspicion lasts, so that a phase's aftermath counts for it and not for the next. */
    private static final Duration SETTLE = Duration.ofSeconds(15);

    private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(250);
    private static final Duration WRITES_IN_PARTITION = Duration.ofSeconds(10);

    private final Fleet fleet;
    private final Consumer<String> progress;
    private final LoadMeter load;
    private final Messages messages;
    private final FalseFailures falseFailures;
    private final long wallStartNanos = System.nanoTime();

    /** @param progress told the phase and its virtual time at every sample; may throw to end the run */
    FleetRun(Fleet fleet, Consumer<String> progress) {
        this.fleet = fleet;
        this.progress = progress;
        load = new LoadMeter(fleet);
        messages = new Messages(fleet);
        falseFailures = new FalseFailures(fleet);
    }

    /** Runs all phases, and reports the results so far after each. */
    void run(Consumer<Measurement> results) {
        Recovery start = converge("start");
        results.accept(measurement(start, null, null, null));
        Changes changes = new Changes(fleet, messages);
        Steady steady = steady(changes);
        results.accept(measurement(start, steady, null, null));
        Recovery restart = fleet.workload().has(Part.RESTART) ? restartATenth() : null;
        results.accept(measurement(start, steady, restart, null));
        if (fleet.workload().has(Part.PARTITION))
            results.accept(measurement(start, steady, restart, partitionAThird(changes)));
    }

    /** Instead of the phases, puts the fleet under the steady load of each of these features in turn. */
    void run(List<Feature> features, Consumer<FeatureLoad> results) {
        awaitAgreement(features.getFirst() + ", start");
        Changes changes = new Changes(fleet, messages);
        for (Feature feature : features) {
            Operations operations = new Operations(fleet, feature);
            runFor(feature + ", settling", SETTLE);
            operations.start(fleet.workload().steady());
            Load sent = measureLoad(feature.toString(), changes);
            awaitAgreement(feature + ", end");
            results.accept(operations.result(sent));
        }
    }

    private void awaitAgreement(String phase) {
        Convergence convergence = new Convergence(fleet, messages);
        runUntil(phase, Convergence.LIMIT, convergence::sample);
        if (convergence.result(0).seconds() == null)
            throw new IllegalStateException(phase + ": not converged within " + Convergence.LIMIT.toSeconds() + " s");
    }

    private Measurement measurement(
            Recovery start, @Nullable Steady steady, @Nullable Recovery restart, @Nullable Recovery partition) {
        double wallSeconds = Numbers.round((System.nanoTime() - wallStartNanos) / 1e9);
        long events = fleet.cluster().simulation().events();
        return new Measurement(
                fleet.size(), fleet.hasPartialView(), start, steady, restart, partition, events, wallSeconds);
    }

    private Load measureLoad(String phase, Changes changes) {
        Duration duration = fleet.workload().steady();
        changes.scheduleWrites(duration);
        changes.scheduleRestarts(duration);
        load.start();
        runFor(phase, duration);
        return load.stop(changes.topic().count());
    }

    private Steady steady(Changes changes) {
        Load sent = measureLoad("steady load", changes);
        runUntil(
                "last updates",
                DRAIN_LIMIT,
                () -> changes.health().isComplete() && changes.topic().isComplete());
        return new Steady(sent, changes.health().result(), changes.topic().result(), heap(), falseFailures.take());
    }

    private Heap heap() {
        Heap largest = null;
        for (int member : fleet.samples()) {
            if (fleet.workload().has(Part.RING)) fleet.ring(member).owner("a"); // allocates what lookups need
            Map<String, Long> byPackage = ObjectGraph.bytesByPackage(fleet.node(member));
            long bytes = byPackage.values().stream().mapToLong(Long::longValue).sum();
            Double perInstance = fleet.workload().has(Part.SERVICES)
                    ? Numbers.round((double) bytes / fleet.size() / Workload.SERVICES_PER_MEMBER)
                    : null;
            if (largest == null || bytes > largest.bytes()) largest = new Heap(bytes, perInstance, byPackage);
        }
        return Objects.requireNonNull(largest);
    }

    private Recovery restartATenth() {
        for (int member : randomMembers(fleet.size() / 10)) fleet.restart(member);
        return converge("a tenth has restarted");
    }

    private Recovery partitionAThird(Changes changes) {
        int[] side = randomMembers(fleet.size() / 3);
        falseFailures.onPartition(side);
        Fault partition = fleet.cluster().partition(side);
        Duration duration = Duration.ofSeconds(fleet.workload().partitionSeconds());
        Duration half = duration.dividedBy(2);
        Duration writing = Collections.min(List.of(half, WRITES_IN_PARTITION));
        fleet.cluster().after(half, () -> changes.scheduleWrites(writing)); // so that both sides have news
        runFor("a third is partitioned", duration);
        partition.heal();
        return converge("the third has returned");
    }

    private int[] randomMembers(int count) {
        List<Integer> all =
                new ArrayList<>(IntStream.range(0, fleet.size()).boxed().toList());
        Collections.shuffle(all, fleet.cluster().random());
        return all.stream().limit(count).mapToInt(Integer::intValue).toArray();
    }

    private Recovery converge(String phase) {
        Convergence convergence = new Convergence(fleet, messages);
        runUntil(phase, Convergence.LIMIT, convergence::sample);
        runFor(phase + ", settling", SETTLE);
        return convergence.result(falseFailures.take());
    }

    private void runFor(String phase, Duration duration) {
        runUntil(phase, duration, () -> false);
    }

    private void runUntil(String phase, Duration limit, BooleanSupplier isDone) {
        for (Duration time = Duration.ZERO; time.compareTo(limit) < 0; time = time.plus(SAMPLE_INTERVAL)) {
            progress.accept(phase + ", " + time.toSeconds() + " s");
            fleet.cluster().runFor(SAMPLE_INTERVAL);
            if (isDone.getAsBoolean()) return;
        }
    }
}
