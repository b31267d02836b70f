package dev.grapevine.sim.scenario;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Searches for a seed that violates an invariant, and shrinks the failing run as property-based testing does. */
public final class SeedSearch {
    /**
     * The smallest failing run found.
     *
     * @param seed the seed
     * @param settings the overrides that shrink the run: {@code nodes}, {@code without}, {@code duration}
     * @param outcome the result of the shrunk run
     * @param attempts the number of runs that shrinking took
     */
    public record Counterexample(long seed, Map<String, String> settings, ScenarioResult outcome, int attempts) {}

    private static final long SECOND = 1_000_000_000L;
    private static final int MAX_ATTEMPTS = 60;
    private static final String MACHINE_FAILURE = "machine-failure";
    private static final long HANG_TIMEOUT_MILLIS = 300_000; // real time allowed per second of virtual time

    /** A worker's latest progress report, for hang detection. */
    private record Heartbeat(long seed, Map<String, String> settings, long virtualNanos, long atNanos) {}

    private final String source;
    private final Map<String, String> settings;
    private final long hangTimeoutMillis;
    private final Map<Thread, Heartbeat> heartbeats = new ConcurrentHashMap<>();

    /** Creates a search over the scenario {@code source} with overrides as in {@link Scenario#read}. */
    public SeedSearch(String source, Map<String, String> settings) {
        this(source, settings, HANG_TIMEOUT_MILLIS);
    }

    SeedSearch(String source, Map<String, String> settings, long hangTimeoutMillis) {
        this.hangTimeoutMillis = hangTimeoutMillis;
        this.source = source;
        this.settings = new LinkedHashMap<>(settings);
    }

    /**
     * Runs the seeds {@code first .. first + count - 1} until one violates an invariant. The smallest failing seed
     * wins, so the result does not depend on {@code jobs}. A hung machine cannot be interrupted: the search returns its
     * seed and abandons its thread.
     *
     * @param progress receives the number of finished seeds; may be called concurrently
     * @return null if all invariants held, or if {@code stop} was set first
     */
    public @Nullable Counterexample run(long first, long count, int jobs, AtomicBoolean stop, LongConsumer progress)
            throws InterruptedException {
        Scenario.read(source, first, settings); // fail fast on an invalid scenario
        AtomicLong next = new AtomicLong(first);
        AtomicLong failingSeed = new AtomicLong(Long.MAX_VALUE);
        AtomicLong finished = new AtomicLong();
        List<Thread> threads = new ArrayList<>();
        List<RuntimeException> failures = java.util.Collections.synchronizedList(new ArrayList<>());
        for (int i = 0; i < jobs; i++)
            threads.add(Thread.ofPlatform()
                    .name("seed-search-" + i)
                    .daemon(true)
                    .start(() -> {
                        for (long seed;
                                (seed = next.getAndIncrement()) < first + count
                                        && seed < failingSeed.get()
                                        && !stop.get(); ) {
                            try {
                                if (firstViolation(seed, settings, stop) != null)
                                    failingSeed.accumulateAndGet(seed, Math::min);
                            } catch (ScenarioException e) {
                                failures.add(e);
                                stop.set(true);
                            } catch (RuntimeException e) {
                                failures.add(new IllegalStateException("seed " + seed + " could not be checked", e));
                                stop.set(true);
                            }
                            progress.accept(finished.incrementAndGet());
                        }
                    }));
        Counterexample hanging = awaitOrDetectHang(threads);
        if (hanging != null) return hanging;
        if (!failures.isEmpty()) throw failures.getFirst();
        if (failingSeed.get() == Long.MAX_VALUE) return null;
        AtomicReference<@Nullable Counterexample> found = new AtomicReference<>();
        Thread shrinker =
                Thread.ofPlatform().name("shrink").daemon(true).start(() -> found.set(shrink(failingSeed.get(), stop)));
        hanging = awaitOrDetectHang(List.of(shrinker));
        return hanging == null ? found.get() : hanging;
    }

    /** Waits until all threads have ended, or one hangs. */
    private @Nullable Counterexample awaitOrDetectHang(List<Thread> threads) throws InterruptedException {
        for (Thread thread : threads) {
            while (!thread.join(Duration.ofMillis(Math.clamp(hangTimeoutMillis, 1, 1_000)))) {
                heartbeats.keySet().removeIf(ended -> !ended.isAlive());
                for (Heartbeat heartbeat : heartbeats.values()) {
                    if (System.nanoTime() - heartbeat.atNanos < hangTimeoutMillis * 1_000_000) continue;
                    Violation violation =
                            new Violation("machine-hangs", heartbeat.virtualNanos, "for " + hangTimeoutMillis + " ms");
                    return new Counterexample(
                            heartbeat.seed,
                            heartbeat.settings,
                            failed(heartbeat.seed, heartbeat.settings, violation, 0),
                            0);
                }
            }
        }
        return null;
    }

    /** Removes faults, then nodes, then time, as long as the same invariant is still violated first. */
    Counterexample shrink(long seed, AtomicBoolean stop) {
        Map<String, String> overrides = new LinkedHashMap<>(settings);
        String invariant = String.valueOf(firstViolation(seed, overrides, stop));
        int attempts = 1;
        Scenario original = Scenario.read(source, seed, overrides);
        TreeSet<Integer> without = new TreeSet<>();
        for (int i = 0; i < original.listedFaults && attempts < MAX_ATTEMPTS; i++) {
            TreeSet<Integer> candidate = new TreeSet<>(without);
            candidate.add(i);
            attempts++;
            if (stillFails(invariant, seed, overrides, "without", candidate.toString(), stop)) without = candidate;
        }
        for (int nodes = original.nodes() / 2; nodes >= 2 && attempts < MAX_ATTEMPTS; nodes /= 2) {
            attempts++;
            if (!stillFails(invariant, seed, overrides, "nodes", Integer.toString(nodes), stop)) break;
        }
        ScenarioResult outcome = outcome(seed, overrides);
        long firstViolationNanos = outcome.violations().stream()
                .mapToLong(Violation::atNanos)
                .min()
                .orElse(original.durationNanos());
        long seconds = firstViolationNanos / SECOND + 1;
        if (seconds * SECOND < original.durationNanos()) {
            attempts++;
            stillFails(invariant, seed, overrides, "duration", seconds + "s", stop);
        }
        return new Counterexample(seed, overrides, outcome(seed, overrides), attempts);
    }

    private boolean stillFails(
            String invariant, long seed, Map<String, String> overrides, String key, String value, AtomicBoolean stop) {
        String before = overrides.put(key, value);
        try {
            if (invariant.equals(firstViolation(seed, overrides, stop))) return true;
        } catch (ScenarioException invalid) {
            // The smaller scenario is invalid, for example with too few nodes for a fault: keep the old value.
        }
        if (before == null) overrides.remove(key);
        else overrides.put(key, before);
        return false;
    }

    /** Returns the name of the first violated invariant, or null. */
    private @Nullable String firstViolation(long seed, Map<String, String> overrides, AtomicBoolean stop) {
        ScenarioRun run = new ScenarioRun(Scenario.read(source, seed, overrides));
        try {
            advance(run, overrides, stop);
        } catch (IllegalStateException failure) {
            return MACHINE_FAILURE; // a machine threw an exception or livelocked
        }
        List<Violation> violations = run.finish().violations();
        return violations.isEmpty() ? null : violations.getFirst().invariant();
    }

    private void advance(ScenarioRun run, Map<String, String> overrides, AtomicBoolean stop) {
        Map<String, String> settings = new LinkedHashMap<>(overrides);
        do {
            Heartbeat heartbeat = new Heartbeat(run.scenario().seed, settings, run.nowNanos(), System.nanoTime());
            heartbeats.put(Thread.currentThread(), heartbeat);
        } while (!stop.get() && run.runUntilNanos(run.nowNanos() + SECOND));
    }

    private ScenarioResult outcome(long seed, Map<String, String> overrides) {
        ScenarioRun run = new ScenarioRun(Scenario.read(source, seed, overrides));
        try {
            advance(run, overrides, new AtomicBoolean());
            return run.finish();
        } catch (IllegalStateException failure) {
            Violation violation = new Violation(MACHINE_FAILURE, run.nowNanos(), String.valueOf(failure.getMessage()));
            return failed(seed, overrides, violation, run.events());
        }
    }

    private ScenarioResult failed(long seed, Map<String, String> overrides, Violation violation, long events) {
        Scenario scenario = Scenario.read(source, seed, overrides);
        return new ScenarioResult(
                scenario.name, seed, scenario.nodes, violation.atNanos(), events, 0, Map.of(), List.of(violation));
    }
}
