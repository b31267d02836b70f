package dev.grapevine.examples;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.WriteResult;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A distributed cron: runs periodic jobs in a cluster, each run on one member. Every member registers all jobs, a
 * {@link Ring} assigns each job to a member, and an LWW map records each job's last run.
 * <ul>
 * <li>Without failures, including during graceful joins and leaves, each run happens exactly once.
 * <li>A hand-off waits for a running job; a leaving member waits up to a minute. This also delays the hand-off of that
 *     member's other jobs, so keep runs short.
 * <li>A new member runs jobs only after its initial sync.
 * <li>A run that throws, even an {@link Error}, is not retried and stops no other.
 * <li>A member that crashes, is partitioned or pauses is replaced within six seconds, which delays its jobs. A run that
 *     it started before its lease ended may be repeated, under a higher fencing token.
 * <li>A run that is missed until the next one is due is skipped.
 * <li>An owner whose clock is ahead runs jobs early. Once the clock is corrected, they run again on schedule.
 * <li>Without a quorum, nothing runs.
 * </ul>
 *
 * <p>Jobs should therefore be idempotent, for example through a unique key in your database.
 */
public final class Scheduler {
    /**
     * One run of a job.
     *
     * @param due its scheduled time
     * @param fencingToken pass it with every write, so that the database can reject those of a former owner
     */
    public record Run(Instant due, long fencingToken) {}

    private record Job(Duration period, Consumer<Run> work) {}

    private final Ring ring;
    private final LwwMap<String> lastRuns;
    private final Map<String, Job> jobs = new ConcurrentHashMap<>();
    private final Map<String, CompletableFuture<Void>> running = new ConcurrentHashMap<>();
    private final Map<String, Instant> ownRuns = new HashMap<>();
    private final CompletableFuture<Void> synced;
    private volatile CompletableFuture<?> recorded = CompletableFuture.completedFuture(null);

    /** @param members the normal cluster size, of which a majority is the quorum */
    public Scheduler(Grapevine node, int members) {
        ring = node.ring("scheduler", RingOptions.exclusive(members));
        lastRuns = node.state().lwwMap("scheduler", Codec.STRING);
        synced = node.initialSync(Duration.ofHours(1));
        // The next owner starts when this returns, so wait until the last run has finished and its record has
        // replicated.
        ring.onRevoked(lost -> {
            running.forEach((name, finished) -> {
                if (lost.test(name)) finished.join();
            });
            recorded.join();
        });
    }

    /** Registers a job. Call this on every member. */
    public Scheduler every(Duration period, String name, Consumer<Run> work) {
        jobs.put(name, new Job(period, work));
        return this;
    }

    /** Runs the jobs that are due on this member. Call this about once a second, always from the same thread. */
    public void tick(Instant now) {
        if (!synced.isDone()) return; // until then, the last runs may be unknown
        jobs.forEach((name, job) -> {
            CompletableFuture<Void> finished =
                    synced.newIncompleteFuture(); // unlike a plain future, it also works in the testkit's virtual time
            running.put(name, finished); // before the ownership check, so that a concurrent revocation sees this run
            try {
                ring.fencingToken(name).ifPresent(token -> runIfDue(name, job, now, token));
            } catch (Throwable e) {
                // Even an Error would cancel the timer, while this member keeps its jobs.
                System.err.println("job " + name + " failed: " + e);
            } finally {
                finished.complete(null);
            }
        });
    }

    private void runIfDue(String name, Job job, Instant now, long fencingToken) {
        long period = job.period().toMillis();
        Instant due = Instant.ofEpochMilli(now.toEpochMilli() / period * period);
        Instant last = lastRuns.get(name).map(Instant::parse).orElse(Instant.MIN);
        // A last run further in the future than this came from a wrong clock.
        if (!last.isBefore(due) && last.isBefore(due.plusMillis(2 * period))) return;
        if (due.equals(ownRuns.put(name, due))) return; // on a busy node, the write below may still be queued
        recorded = lastRuns.put(name, due.toString())
                .thenCompose(WriteResult::replicatedToAll)
                .completeOnTimeout(null, 5, TimeUnit.SECONDS);
        job.work().accept(new Run(due, fencingToken));
    }

    /** Runs five jobs on three members in one process for fifteen seconds. */
    public static void main(String[] arguments) throws InterruptedException {
        try (Grapevine a = Grapevine.start("a");
                Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port());
                Grapevine c = Grapevine.start("c", "127.0.0.1:" + a.port());
                ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor()) {
            for (Grapevine node : new Grapevine[] {a, b, c}) {
                Scheduler scheduler = new Scheduler(node, 3);
                for (int i = 1; i <= 5; i++) {
                    String job = "job-" + i;
                    scheduler.every(
                            Duration.ofSeconds(2),
                            job,
                            run -> System.out.println(run.due() + " " + job + " runs on " + node.name()
                                    + " with fencing token " + run.fencingToken()));
                }
                timer.scheduleAtFixedRate(() -> scheduler.tick(Instant.now()), 0, 1, TimeUnit.SECONDS);
            }
            Thread.sleep(15_000);
        }
    }
}
