package dev.grapevine.testkit.check;

import dev.grapevine.Grapevine;
import dev.grapevine.testkit.faults.Plan;
import dev.grapevine.testkit.faults.Swarm;
import dev.grapevine.testkit.guarantees.Guarantees;
import dev.grapevine.testkit.guarantees.KnownFault;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Workload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Searches for a history of a simulated cluster that violates an invariant. Each seed picks a random cluster, settings,
 * workloads and faults. A failure is shrunk to the few steps that matter, and comes with a timeline.
 *
 * <pre>{@code
 * new Checker()
 *         .workload("tickets", Tickets::new)
 *         .invariant(soldOnce)
 *         .only("tickets")
 *         .histories(200)
 *         .run()
 *         .assertPassed();
 * }</pre>
 *
 * Grapevine's own invariants are always checked too. The same seeds give the same histories. Not thread-safe.
 */
public final class Checker {
    private static final int MAX_FAULTS = 100_000;
    private static final int DEFAULT_HISTORIES = 100;
    private static final String UNREPEATABLE = " (The plan does not repeat this. Take randomness and time only from the"
            + " Instance, and share no state between histories.)";

    /** Is told how a search proceeds. Several threads may call it at once. */
    public interface Listener {
        /** Another history has been checked. */
        default void onHistory(long histories) {}

        /** A history has violated an invariant. The report keeps only the first such history of each invariant. */
        default void onFailure(String invariant, String plan) {}

        /** The search is over, and a failure is about to be shrunk. */
        default void onShrinking(String invariant, String plan) {}
    }

    private final Map<String, Supplier<? extends Workload>> workloads = new TreeMap<>();
    private final List<Invariant> invariants = new ArrayList<>(Guarantees.INVARIANTS);
    private final Set<String> only = new TreeSet<>();
    private final Set<String> named = new TreeSet<>(); // those of only that come from no preset
    private final Set<String> without = new TreeSet<>();
    private Consumer<Grapevine.Builder> customizer = builder -> {};
    private Listener listener = new Listener() {};
    private int members;
    private int faults;
    private long firstSeed = 1;
    private long histories;
    private @Nullable Duration time;
    private int threads = Runtime.getRuntime().availableProcessors();
    private String wanted = "";
    private boolean keepsGoing;
    private boolean shrinks = true;
    private BooleanSupplier isCancelled = () -> false;

    /** Creates a search of 100 histories from the seed 1 on, on all cores. */
    public Checker() {}

    /** Returns the names that {@link #only} and {@link #without} take, by their sort: workloads, options, faults and presets. */
    public Map<String, List<String>> parts() {
        Map<String, List<String>> parts = new LinkedHashMap<>();
        parts.put(
                "workloads",
                Stream.concat(Guarantees.workloads().stream(), workloads.keySet().stream())
                        .toList());
        parts.putAll(Swarm.parts());
        return parts;
    }

    private List<String> names() {
        return parts().values().stream().flatMap(List::stream).toList();
    }

    /**
     * Adds a workload to every history.
     *
     * @param name lower-case words, joined by hyphens
     * @param factory is called once for each history, by several threads
     * @throws IllegalArgumentException if the name has another form, or is taken
     */
    public Checker workload(String name, Supplier<? extends Workload> factory) {
        if (!name.matches("[a-z][a-z0-9-]*"))
            throw new IllegalArgumentException("the name of a workload must be like ticket-sales: " + name);
        if (names().contains(name))
            throw new IllegalArgumentException("the name " + name + " is taken: choose another for the workload");
        workloads.put(name, Objects.requireNonNull(factory, "factory must not be null"));
        return this;
    }

    /**
     * Adds an invariant.
     *
     * @throws IllegalArgumentException if its name is taken
     */
    public Checker invariant(Invariant invariant) {
        if (invariant.name().equals(Guarantees.NO_EXCEPTION)
                || invariants.stream().anyMatch(other -> other.name().equals(invariant.name())))
            throw new IllegalArgumentException(
                    "the name " + invariant.name() + " is taken: choose another for the invariant");
        invariants.add(invariant);
        return this;
    }

    /** Changes the settings of each node, after the checker has made its own. */
    public Checker settings(Consumer<Grapevine.Builder> more) {
        customizer = customizer.andThen(more);
        return this;
    }

    /**
     * Fixes some {@link #parts}. If it names workloads, each history has exactly those; likewise for options. If it names
     * faults, no others happen. The preset {@code pod-life} stands for the life of a service on Kubernetes.
     *
     * @throws IllegalArgumentException if a name is unknown, or both wanted and excluded
     */
    public Checker only(String... names) {
        only.addAll(known(names));
        named.addAll(List.of(names));
        for (String name : names) requireConsistent(name, without.contains(name));
        return this;
    }

    /**
     * Keeps some {@link #parts} out of every history.
     *
     * @throws IllegalArgumentException if a name is unknown, or both wanted and excluded
     */
    public Checker without(String... names) {
        without.addAll(known(names));
        for (String name : names) requireConsistent(name, named.contains(name));
        return this;
    }

    private static void requireConsistent(String name, boolean isInBoth) {
        if (isInBoth) throw new IllegalArgumentException(name + " is both wanted and excluded: remove one of the two");
    }

    private List<String> known(String... names) {
        for (String name : names)
            if (!names().contains(name))
                throw new IllegalArgumentException("there is no workload, option or fault \"" + name
                        + "\": choose from " + String.join(", ", names()));
        return Stream.of(names).flatMap(name -> Swarm.expand(name).stream()).toList();
    }

    /**
     * Sets the size at which each cluster starts. By default it is 1 to 30, and mostly up to 3.
     *
     * @throws IllegalArgumentException unless it is {@code 1..30}
     */
    public Checker members(int count) {
        members = (int) within("members", count, Plan.MAX_MEMBERS);
        return this;
    }

    /**
     * Sets the number of faults in each history. By default it is 1 to 9.
     *
     * @throws IllegalArgumentException unless it is {@code 1..100000}
     */
    public Checker faults(int count) {
        faults = (int) within("faults", count, MAX_FAULTS);
        return this;
    }

    /**
     * Sets the seed of the first history; the others follow it.
     *
     * @throws IllegalArgumentException unless it is {@code 1..10^17}
     */
    public Checker firstSeed(long seed) {
        firstSeed = within("the seed", seed, 100_000_000_000_000_000L);
        return this;
    }

    /**
     * Ends the search after so many histories.
     *
     * @throws IllegalArgumentException unless it is {@code 1..10^12}
     */
    public Checker histories(long count) {
        histories = within("histories", count, 1_000_000_000_000L);
        return this;
    }

    /**
     * Ends the search after so much real time, but not before its first history. Shrinking takes some more.
     *
     * @throws IllegalArgumentException unless it is positive
     */
    public Checker time(Duration limit) {
        if (!limit.isPositive()) throw new IllegalArgumentException("the time must be positive: " + limit);
        time = limit;
        return this;
    }

    /**
     * Sets how many histories run at once.
     *
     * @throws IllegalArgumentException unless it is {@code 1..1024}
     */
    public Checker threads(int count) {
        threads = (int) within("threads", count, 1_024);
        return this;
    }

    private static long within(String what, long value, long max) {
        if (value < 1 || value > max)
            throw new IllegalArgumentException(what + " must be from 1 to " + max + ": " + value);
        return value;
    }

    /** Goes on after a failure, and reports the first of each invariant. */
    public Checker keepGoing() {
        keepsGoing = true;
        return this;
    }

    /** Reports failures as they were found. */
    public Checker withoutShrinking() {
        shrinks = false;
        return this;
    }

    /**
     * Searches for one of the {@linkplain Report#knownFaults known faults}, which then is the only failure.
     *
     * @throws IllegalArgumentException if none has that name
     */
    public Checker find(String knownFault) {
        List<String> names = KnownFault.ALL.stream().map(KnownFault::name).toList();
        if (!names.contains(knownFault))
            throw new IllegalArgumentException("there is no known fault \"" + knownFault + "\": "
                    + (names.isEmpty() ? "all are fixed" : "choose from " + String.join(", ", names)));
        wanted = knownFault;
        return this;
    }

    /** Sets who is told of the progress. */
    public Checker listener(Listener progress) {
        listener = Objects.requireNonNull(progress, "listener must not be null");
        return this;
    }

    /** Makes {@link #run} return soon with what it has found, once a condition holds. Several threads may test it. */
    public Checker cancelWhen(BooleanSupplier condition) {
        isCancelled = Objects.requireNonNull(condition, "condition must not be null");
        return this;
    }

    /**
     * Runs the search.
     *
     * @throws IllegalArgumentException if {@link #only} names options that exclude each other
     * @throws IllegalStateException if an invariant throws an exception
     */
    public Report run() {
        List<String> own = workloads.keySet().stream()
                .filter(name -> !without.contains(name))
                .toList();
        Swarm swarm = new Swarm(Guarantees.workloads(), own, only, without, members, faults);
        Runner runner = new Runner(workloads, invariants, customizer);
        Totals totals = new Totals(invariants, wanted);
        Duration limit = time;
        long end =
                histories > 0 ? firstSeed + histories : limit == null ? firstSeed + DEFAULT_HISTORIES : Long.MAX_VALUE;
        AtomicBoolean hasThrown = new AtomicBoolean();
        BooleanSupplier isOver = () -> isCancelled.getAsBoolean()
                || hasThrown.get()
                || limit != null && totals.histories() > 0 && totals.seconds() >= limit.toMillis() / 1e3;
        AtomicLong next = new AtomicLong(firstSeed);
        Runnable search = () -> {
            for (long seed;
                    (keepsGoing || totals.found().isEmpty())
                            && !isOver.getAsBoolean()
                            && (seed = next.getAndIncrement()) < end; ) {
                runner.run(swarm.draw(seed), isOver).ifPresent(evaluation -> {
                    for (String invariant : totals.add(evaluation))
                        listener.onFailure(invariant, evaluation.plan().toString());
                });
                listener.onHistory(totals.histories());
            }
        };
        inParallel(Collections.nCopies(threads, search), hasThrown);
        double seconds = totals.seconds();
        List<Totals.Found> found = totals.found();
        List<Failure> failures = new ArrayList<>();
        for (Totals.Found first : keepsGoing || found.isEmpty() ? found : found.subList(0, 1))
            failures.add(shrink(runner, first));
        boolean hasAllParts = only.isEmpty() && workloads.keySet().containsAll(without) && members == 0;
        return totals.report(
                firstSeed, seconds, failures, failures.isEmpty() ? totals.hardlyApplied(hasAllParts) : List.of());
    }

    private static void inParallel(List<Runnable> tasks, AtomicBoolean hasThrown) {
        try (ExecutorService pool = Executors.newCachedThreadPool()) {
            List<CompletableFuture<Void>> running = tasks.stream()
                    .map(task -> CompletableFuture.runAsync(task, pool).whenComplete((done, error) -> {
                        if (error != null) hasThrown.set(true);
                    }))
                    .toList();
            running.forEach(CompletableFuture::join);
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    private Failure shrink(Runner runner, Totals.Found found) {
        if (!shrinks) return found.evaluation().toFailure(found.finding());
        Optional<Evaluation> again = runner.run(found.evaluation().plan(), isCancelled);
        if (again.isPresent() && again.get().find(found.finding()).isEmpty())
            return found.evaluation().toFailure(found.finding(), UNREPEATABLE);
        listener.onShrinking(
                found.finding().invariant(), found.evaluation().plan().toString());
        return new PlanShrinker(plan -> runner.run(plan, isCancelled), found.evaluation(), found.finding()).shrink();
    }

    /**
     * Runs the one history that a {@linkplain Failure#plan plan} describes. Known faults count as failures here.
     *
     * @param lines gets every line of the history, in order
     * @throws IllegalArgumentException if the plan is malformed, or names a workload that this checker lacks
     */
    public Report replay(String plan, Consumer<Failure.Line> lines) {
        return replay(plan, Optional.of(lines));
    }

    /** Like {@link #replay(String, Consumer)}, without the lines. */
    public Report replay(String plan) {
        return replay(plan, Optional.empty());
    }

    private Report replay(String text, Optional<Consumer<Failure.Line>> lines) {
        Set<String> names = new TreeSet<>(Guarantees.workloads());
        names.addAll(workloads.keySet());
        Plan plan = Plan.parse(text, names);
        Totals totals = new Totals(invariants, "");
        List<Failure> failures = new ArrayList<>();
        new Runner(workloads, invariants, customizer).run(plan, isCancelled).ifPresent(evaluation -> {
            totals.add(evaluation);
            evaluation.findings().forEach(finding -> failures.add(evaluation.toFailure(finding)));
            lines.ifPresent(consumer -> Timeline.of(evaluation.history()).forEach(consumer));
        });
        return totals.report(plan.setup().seed(), totals.seconds(), failures, List.of());
    }
}
