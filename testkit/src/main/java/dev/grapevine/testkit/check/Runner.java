package dev.grapevine.testkit.check;

import dev.grapevine.Grapevine;
import dev.grapevine.testkit.faults.Plan;
import dev.grapevine.testkit.faults.Run;
import dev.grapevine.testkit.guarantees.Guarantees;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.HistoryWriter;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Performs plans and judges their histories, on any number of threads. */
final class Runner {
    /** A history that gets no further in so much real time hangs. */
    private static final long HANG_NANOS = TimeUnit.MINUTES.toNanos(3);

    private static final long POLL_MILLIS = 200;

    private final Map<String, Supplier<? extends Workload>> ownWorkloads;
    private final List<Invariant> invariants;
    private final Consumer<Grapevine.Builder> customizer;

    Runner(
            Map<String, Supplier<? extends Workload>> ownWorkloads,
            List<Invariant> invariants,
            Consumer<Grapevine.Builder> customizer) {
        this.ownWorkloads = new TreeMap<>(ownWorkloads);
        this.invariants = List.copyOf(invariants);
        this.customizer = customizer;
    }

    /**
     * Runs a plan on a thread of its own, which is abandoned if a machine or a workload never returns.
     *
     * @return empty if it was cancelled
     */
    Optional<Evaluation> run(Plan plan, BooleanSupplier isCancelled) {
        if (isCancelled.getAsBoolean()) return Optional.empty();
        CompletableFuture<Run> started = new CompletableFuture<>();
        CompletableFuture<Evaluation> evaluation = CompletableFuture.supplyAsync(
                () -> perform(plan, started),
                task -> Thread.ofPlatform().name("history").daemon().start(task));
        double progress = -1;
        for (long progressNanos = 0; ; ) {
            try {
                return Optional.of(evaluation.get(POLL_MILLIS, TimeUnit.MILLISECONDS));
            } catch (java.util.concurrent.TimeoutException stillRunning) {
                Run run = started.getNow(null);
                if (run == null) continue;
                if (isCancelled.getAsBoolean()) return cancel(started);
                if (run.progress() > progress) {
                    progress = run.progress();
                    progressNanos = System.nanoTime();
                } else if (System.nanoTime() - progressNanos > HANG_NANOS) {
                    History nothing = new HistoryWriter(plan.setup(), () -> 0).finish();
                    return Optional.of(Evaluation.ofCrash(
                            plan,
                            nothing,
                            progress,
                            "a machine or a workload has blocked for three minutes of real time"));
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return cancel(started);
            } catch (java.util.concurrent.ExecutionException e) {
                throw new IllegalStateException("cannot check the plan " + plan + ": " + e.getCause(), e.getCause());
            }
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // it cannot fail
    private static Optional<Evaluation> cancel(CompletableFuture<Run> started) {
        started.thenAccept(Run::cancel);
        return Optional.empty();
    }

    private Evaluation perform(Plan plan, CompletableFuture<Run> started) {
        List<Workload> workloads = new ArrayList<>(Guarantees.create(plan.setup()));
        ownWorkloads.forEach((name, factory) -> {
            if (plan.setup().workloads().contains(name)) workloads.add(factory.get());
        });
        Run run = new Run(plan, workloads, Guarantees.endlessLoad(), customizer);
        started.complete(run);
        try {
            run.perform();
        } catch (RuntimeException | AssertionError e) {
            return Evaluation.of(plan, run.history(), e);
        }
        return Evaluation.of(plan, run.history(), invariants);
    }
}
