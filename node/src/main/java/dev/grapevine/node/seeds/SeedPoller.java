package dev.grapevine.node.seeds;

import dev.grapevine.Metric;
import dev.grapevine.SeedProvider;
import dev.grapevine.SeedProvider.Context;
import dev.grapevine.SeedProvider.Listing;
import dev.grapevine.internal.Backoff;
import dev.grapevine.node.health.HealthMonitor;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.node.tasks.BlockingCalls;
import dev.grapevine.runtime.Driver;
import dev.grapevine.settings.SeedParser;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Polls one {@link SeedProvider}, on the driver's clock. Thread-safe. */
final class SeedPoller {
    private static final String NO_SEEDS = "lists no seeds";
    private static final long TIMEOUT_SECONDS = 10;
    private static final long FIRST_PAUSE_NANOS = 500_000_000;
    private static final long WARN_INTERVAL_NANOS = 60_000_000_000L;
    private static final int MAX_CALLS = 4; // including those that ignore their interrupt
    private static final int MEMBERS_PER_INTERVAL =
            40; // where polls renew a registration, a crash shows only after several
    // Early polls come this many times sooner, which more members than this achieve between them. The value is a
    // choice.
    private static final int EARLY_POLLS_PER_INTERVAL = 10;
    private static final int MAX_INTERVALS = 30;

    private final SeedProvider provider;
    private final String nodeName;
    private final String description;
    private final long intervalNanos;
    private final Driver driver;
    private final SeedDiscovery discovery;
    private final LocalMeters meters;
    private final Logger log;
    private final List<CompletableFuture<Void>> calls = new ArrayList<>(); // guarded by this, like those below
    private @Nullable Context lastContext;
    private boolean isStopped;
    private int polls;
    private boolean isPollDue;
    private @Nullable CompletableFuture<Void> pause;
    private long nextWarningNanos = Long.MIN_VALUE;
    private boolean hasWarned;
    private volatile @Nullable Listing listing;
    private volatile boolean isCurrent;
    private volatile long failingUntilNanos;
    private volatile @Nullable String problem = "has not answered yet";

    SeedPoller(
            SeedProvider provider,
            String nodeName,
            Driver driver,
            SeedDiscovery discovery,
            LocalMeters meters,
            Logger log) {
        this.provider = provider;
        this.nodeName = nodeName;
        this.description = "the seed provider " + provider.toString().replaceFirst("\\$\\$Lambda.*", "");
        this.intervalNanos =
                Math.min(TimeUnit.NANOSECONDS.convert(provider.pollInterval()), Long.MAX_VALUE / (4 * MAX_INTERVALS));
        this.driver = driver;
        this.discovery = discovery;
        this.meters = meters;
        this.log = log;
    }

    /** Returns the latest answer; null before the first. */
    @Nullable
    Listing listing() {
        return listing;
    }

    /** Returns whether the last poll has brought that answer. */
    boolean isCurrent() {
        return isCurrent;
    }

    /**
     * Shortens the present pause after a member has joined or failed, so that even a short-lived one is seen listed and
     * then dropped. The members of a larger cluster poll often enough between them.
     */
    synchronized void pollSoon() {
        Listing last = listing;
        if (last == null
                || last.coverage() == SeedProvider.Coverage.SAMPLE
                || !isCurrent
                || discovery.liveMembers() > EARLY_POLLS_PER_INTERVAL) return;
        isPollDue = true;
        if (pause != null)
            pause.completeOnTimeout(null, intervalNanos / EARLY_POLLS_PER_INTERVAL, TimeUnit.NANOSECONDS);
    }

    /** Describes what is wrong with the latest poll; null if nothing is. */
    @Nullable
    String problem() {
        String text = problem;
        return text == null ? null : description + " " + text;
    }

    /** Returns the {@link #problem} if a recent poll was the latest and has failed, and otherwise null. */
    @Nullable
    String failure() {
        return driver.machineNanos() < failingUntilNanos ? problem() : null;
    }

    void poll() {
        int intervals = intervals();
        Context context = discovery.context(Duration.ofNanos(intervals * intervalNanos));
        CompletableFuture<Listing> answer = driver.promise();
        CompletableFuture<Void> returned = new CompletableFuture<>();
        boolean mayCall;
        synchronized (this) {
            if (isStopped) return;
            calls.removeIf(CompletableFuture::isDone);
            mayCall = calls.size() < MAX_CALLS;
            if (mayCall) calls.add(returned);
            lastContext = context;
            isPollDue = false;
        }
        long startNanos = meters.start();
        BlockingCalls.Call running = mayCall ? discovery.spawn(() -> call(context, answer, returned)) : null;
        answer.copy()
                .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .whenCompleteAsync(
                        (found, error) -> {
                            // The copy wraps what the provider throws, so this is our own timeout.
                            boolean isLate = error instanceof TimeoutException;
                            if (isLate && running != null) running.interrupt();
                            if (hasStopped()) return;
                            pause(intervals, 1);
                            isCurrent = error == null;
                            if (isLate) report("did not answer within " + TIMEOUT_SECONDS + " s");
                            else if (error != null) report("failed: " + BlockingCalls.describe(error.getCause()));
                            else onAnswer(found);
                            discovery.onAnswer();
                            meters.stop(
                                    Metric.SEED_POLLS,
                                    startNanos,
                                    isCurrent ? LocalMeters.OK : isLate ? LocalMeters.TIMED_OUT : LocalMeters.FAILED);
                        },
                        driver.executor());
    }

    private void call(Context context, CompletableFuture<Listing> answer, CompletableFuture<Void> returned) {
        try {
            answer.complete(Objects.requireNonNull(provider.list(context), "it returned null"));
        } catch (Throwable e) { // also a LinkageError, from a missing driver or library
            answer.completeExceptionally(e);
        } finally {
            returned.complete(null);
        }
    }

    private void onAnswer(Listing found) {
        List<String> valid = new ArrayList<>();
        String error = null;
        for (String text : found.seeds()) {
            try {
                valid.addAll(SeedParser.parse(text));
            } catch (IllegalArgumentException malformed) {
                if (error == null) error = malformed.getMessage();
            }
        }
        if (discovery.needsPorts() && valid.removeIf(seed -> !SeedParser.hasPort(seed)))
            error = "seed without a port, which it needs since this node binds an ephemeral port";
        isCurrent = error == null || !valid.isEmpty();
        if (isCurrent)
            listing = new Listing(
                    valid,
                    found.ready().stream()
                            .map(String::strip)
                            .filter(Set.copyOf(valid)::contains)
                            .toList(),
                    found.coverage());
        if (error != null) report("returned an unusable entry: " + error);
        else if (!valid.isEmpty()) report(null);
        else if (driver.machineNanos() >= WARN_INTERVAL_NANOS) report(NO_SEEDS);
        else problem = NO_SEEDS; // normal while the first member starts
    }

    private synchronized void report(@Nullable String text) {
        problem = text;
        failingUntilNanos = isCurrent && !NO_SEEDS.equals(text)
                ? 0
                : driver.machineNanos() + TimeUnit.SECONDS.toNanos(HealthMonitor.RECENT_SECONDS);
        if (text == null) {
            if (hasWarned) log.info("{}: {} works again", nodeName, description);
            hasWarned = false;
        } else if (driver.nowNanos() >= nextWarningNanos) {
            nextWarningNanos = driver.nowNanos() + WARN_INTERVAL_NANOS;
            hasWarned = true;
            log.warn("{}: {} {}; retrying", nodeName, description, text);
        }
    }

    private int intervals() {
        return Math.clamp(Math.ceilDiv(discovery.liveMembers(), MEMBERS_PER_INTERVAL), 1, MAX_INTERVALS);
    }

    /** Waits one interval at a time, so that a node that loses its large cluster polls again soon. */
    private synchronized void pause(int intervals, int elapsed) {
        pause = driver.delay(nextPauseNanos());
        pause.thenRunAsync(
                () -> {
                    if (hasStopped()) return;
                    if (driver.isSuspended()) pause(intervals, elapsed);
                    else if (elapsed < Math.min(intervals, intervals())) pause(intervals, elapsed + 1);
                    else poll();
                },
                driver.executor());
    }

    private synchronized long nextPauseNanos() {
        long nanos = isPollDue ? intervalNanos / EARLY_POLLS_PER_INTERVAL : intervalNanos;
        if (discovery.liveMembers() <= 1) nanos = Backoff.delay(FIRST_PAUSE_NANOS, polls++ / 2, nanos);
        // Jitter spreads the polls of nodes that start together. It comes from the name, so that simulations repeat.
        return nanos - nanos / 1024 * (nodeName.hashCode() * 0x9E3779B9 >>> 24);
    }

    private synchronized boolean hasStopped() {
        return isStopped || driver.closed().isDone();
    }

    /** Stops polling, and deregisters once no call can register the node again. The future never fails. */
    synchronized CompletableFuture<Void> deregister() {
        Context context = isStopped ? null : lastContext;
        isStopped = true;
        if (context == null) return CompletableFuture.completedFuture(null);
        CompletableFuture<Void> done = new CompletableFuture<>();
        CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> discovery.spawn(() -> {
                    try {
                        provider.deregister(context);
                    } catch (Exception e) {
                        log.warn(
                                "{}: {} failed to deregister the node: {}",
                                nodeName,
                                description,
                                BlockingCalls.describe(e));
                    } finally {
                        done.complete(null);
                    }
                }));
        return done;
    }
}
