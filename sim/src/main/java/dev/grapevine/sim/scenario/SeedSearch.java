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

/** Looks for a seed that breaks a rule, and shrinks that run. */
public final class SeedSearch {
    /**
     * A broken rule, with the smallest run found.
     *
     * @param seed the seed
     * @param settings that make the run small: {@code nodes}, {@code without}, {@code duration}
     * @param outcome of the small run
     * @param attempts runs that the shrinking took
     */
    public record Counterexample(long seed, Map<String, String> settings, ScenarioResult outcome, int attempts) {}

    private static final long SECOND = 1_000_000_000L;
    private static final int MAX_TRIES = 60;
    private static final String MACHINE_FAILURE = "machine-failure";
    private static final long HANGS_MILLIS = 300_000; // for a second of virtual time

    /** How far a thread has come. */
    private record Beat(long seed, Map<String, String> settings, long virtualNanos, long atNanos) {}

    private final String source;
    private final Map<String, String> settings;
    private final long hangsMillis;
    private final Map<Thread, Beat> beats = new ConcurrentHashMap<>();

    /** A hunt in the scenario {@code source} with {@code settings}, as {@link Scenario#read} takes them. */
    public SeedSearch(String source, Map<String, String> settings) {
        this(source, settings, HANGS_MILLIS);
    }

    SeedSearch(String source, Map<String, String> settings, long hangsMillis) {
        this.hangsMillis = hangsMillis;
        this.source = source;
        this.settings = new LinkedHashMap<>(settings);
    }

    /**
     * Runs the seeds {@code first .. first + count - 1} until one breaks a rule. With several jobs, takes the smallest
     * such seed among those begun, so that the result is the same for any number of jobs. Nothing can interrupt a
     * machine that hangs: the hunt then ends with its seed, and leaves its thread alone.
     *
     * @param done receives the number of finished seeds after each one; may be called by several threads
     * @return null if all rules held, or {@code stop} became true first
     */
    public @Nullable Counterexample run(long first, long count, int jobs, AtomicBoolean stop, LongConsumer done)
            throws InterruptedException {
        Scenario.read(source, first, settings); // reports a wrong scenario before anything runs
        AtomicLong next = new AtomicLong(first);
        AtomicLong broken = new AtomicLong(Long.MAX_VALUE);
        AtomicLong finished = new AtomicLong();
        List<Thread> threads = new ArrayList<>();
        List<RuntimeException> failures = java.util.Collections.synchronizedList(new ArrayList<>());
        for (int i = 0; i < jobs; i++)
            threads.add(Thread.ofPlatform().name("hunt-" + i).daemon(true).start(() -> {
                for (long seed;
                        (seed = next.getAndIncrement()) < first + count && seed < broken.get() && !stop.get(); ) {
                    try {
                        if (brokenRule(seed, settings, stop) != null) broken.accumulateAndGet(seed, Math::min);
                    } catch (ScenarioException e) {
                        failures.add(e);
                        stop.set(true);
                    } catch (RuntimeException e) {
                        failures.add(new IllegalStateException("seed " + seed + " could not be judged", e));
                        stop.set(true);
                    }
                    done.accept(finished.incrementAndGet());
                }
            }));
        Counterexample hanging = await(threads);
        if (hanging != null) return hanging;
        if (!failures.isEmpty()) throw failures.getFirst();
        if (broken.get() == Long.MAX_VALUE) return null;
        AtomicReference<@Nullable Counterexample> found = new AtomicReference<>();
        Thread last =
                Thread.ofPlatform().name("shrink").daemon(true).start(() -> found.set(shrink(broken.get(), stop)));
        hanging = await(List.of(last));
        return hanging == null ? found.get() : hanging;
    }

    /** Waits until all threads have ended, or one hangs. */
    private @Nullable Counterexample await(List<Thread> threads) throws InterruptedException {
        for (Thread thread : threads) {
            while (!thread.join(Duration.ofMillis(Math.clamp(hangsMillis, 1, 1_000)))) {
                beats.keySet().removeIf(ended -> !ended.isAlive());
                for (Beat beat : beats.values()) {
                    if (System.nanoTime() - beat.atNanos < hangsMillis * 1_000_000) continue;
                    Violation breach = new Violation("machine-hangs", beat.virtualNanos, "for " + hangsMillis + " ms");
                    return new Counterexample(beat.seed, beat.settings, failed(beat.seed, beat.settings, breach, 0), 0);
                }
            }
        }
        return null;
    }

    /** Leaves out faults, then nodes, then time, as long as the same rule still breaks first. */
    Counterexample shrink(long seed, AtomicBoolean stop) {
        Map<String, String> small = new LinkedHashMap<>(settings);
        String rule = String.valueOf(brokenRule(seed, small, stop));
        int attempts = 1;
        Scenario whole = Scenario.read(source, seed, small);
        TreeSet<Integer> without = new TreeSet<>();
        for (int i = 0; i < whole.listedFaults() && attempts < MAX_TRIES; i++) {
            TreeSet<Integer> more = new TreeSet<>(without);
            more.add(i);
            attempts++;
            if (isStillBroken(rule, seed, small, "without", more.toString(), stop)) without = more;
        }
        for (int nodes = whole.nodes() / 2; nodes >= 2 && attempts < MAX_TRIES; nodes /= 2) {
            attempts++;
            if (!isStillBroken(rule, seed, small, "nodes", Integer.toString(nodes), stop)) break;
        }
        ScenarioResult outcome = outcome(seed, small);
        long lastNanos = outcome.violations().stream()
                .mapToLong(Violation::atNanos)
                .min()
                .orElse(whole.durationNanos());
        long seconds = lastNanos / SECOND + 1;
        if (seconds * SECOND < whole.durationNanos()) {
            attempts++;
            isStillBroken(rule, seed, small, "duration", seconds + "s", stop);
        }
        return new Counterexample(seed, small, outcome(seed, small), attempts);
    }

    private boolean isStillBroken(
            String rule, long seed, Map<String, String> small, String key, String value, AtomicBoolean stop) {
        String before = small.put(key, value);
        try {
            if (rule.equals(brokenRule(seed, small, stop))) return true;
        } catch (ScenarioException cannotBe) {
            // The smaller scenario is impossible, for example too few nodes for a fault: keep the old value.
        }
        if (before == null) small.remove(key);
        else small.put(key, before);
        return false;
    }

    /** The first rule that breaks; null if all hold. */
    private @Nullable String brokenRule(long seed, Map<String, String> with, AtomicBoolean stop) {
        ScenarioRun run = new ScenarioRun(Scenario.read(source, seed, with));
        try {
            advance(run, with, stop);
        } catch (IllegalStateException broken) {
            return MACHINE_FAILURE; // a machine threw an exception, or ticked without end
        }
        List<Violation> breaches = run.finish().violations();
        return breaches.isEmpty() ? null : breaches.getFirst().invariant();
    }

    private void advance(ScenarioRun run, Map<String, String> with, AtomicBoolean stop) {
        Map<String, String> settings = new LinkedHashMap<>(with);
        do {
            Beat beat = new Beat(run.scenario().seed, settings, run.nowNanos(), System.nanoTime());
            beats.put(Thread.currentThread(), beat);
        } while (!stop.get() && run.runUntilNanos(run.nowNanos() + SECOND));
    }

    private ScenarioResult outcome(long seed, Map<String, String> with) {
        ScenarioRun run = new ScenarioRun(Scenario.read(source, seed, with));
        try {
            advance(run, with, new AtomicBoolean());
            return run.finish();
        } catch (IllegalStateException broken) {
            Violation breach = new Violation(MACHINE_FAILURE, run.nowNanos(), String.valueOf(broken.getMessage()));
            return failed(seed, with, breach, run.events());
        }
    }

    private ScenarioResult failed(long seed, Map<String, String> with, Violation breach, long events) {
        Scenario scenario = Scenario.read(source, seed, with);
        return new ScenarioResult(
                scenario.name, seed, scenario.nodes, breach.atNanos(), events, 0, Map.of(), List.of(breach));
    }
}
