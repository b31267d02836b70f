package dev.grapevine.examples;

import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Ring;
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
 * Runs jobs periodically in a cluster, each run on one member. All members know all jobs; a {@link Ring} decides which
 * member runs which. The cluster remembers the last run of each job.
 *
 * <ul>
 *   <li>In calm times, and while members join and leave in order, each run happens exactly once.
 *   <li>A job that moves in order ends its run first; a member that leaves waits up to a minute for that. Other jobs
 *       that move wait as well, so keep runs short.
 *   <li>A member that joins begins its runs when it has caught up with the others.
 *   <li>A run that throws is not repeated.
 *   <li>A member that crashes, is cut off or stands still is replaced after some seconds. Its next runs come late by
 *       that time. A run that it made shortly before, or while it was cut off, can happen a second time.
 *   <li>A run that no member could make before the next one was due is left out.
 *   <li>An owner whose clock is ahead makes runs early. If the clock is set right, they happen again in time.
 *   <li>With more than half of the members gone, nothing runs.
 * </ul>
 *
 * <p>So make a job safe to run twice, for example by a unique key in your database.
 */
public final class Scheduler {
    private record Job(Duration period, Consumer<Instant> work) {}

    private final Ring ring;
    private final LwwMap lastRuns;
    private final Map<String, Job> jobs = new ConcurrentHashMap<>();
    private final Map<String, CompletableFuture<Void>> running = new ConcurrentHashMap<>();
    private final Map<String, Instant> ownRuns = new HashMap<>();
    private final CompletableFuture<Void> caughtUp;
    private volatile CompletableFuture<?> recorded = CompletableFuture.completedFuture(null);

    /** @param members how many members usually share the jobs */
    public Scheduler(Grapevine node, int members) {
        ring = node.ring("scheduler").quorum(members);
        lastRuns = node.state().lwwMap("scheduler");
        caughtUp = node.initialSync(Duration.ofHours(1));
        // The next owner of a job begins when this returns. By then the last run must have ended, and it must know so.
        ring.onRevoked(lost -> {
            running.forEach((name, ended) -> {
                if (lost.test(name)) ended.join();
            });
            recorded.join();
        });
    }

    /**
     * Adds a job. Do this on every member.
     *
     * @param work receives the time at which the run was due
     */
    public Scheduler every(Duration period, String name, Consumer<Instant> work) {
        jobs.put(name, new Job(period, work));
        return this;
    }

    /** Runs the jobs that are due on this member. Call this about once a second, always from the same thread. */
    public void tick(Instant now) {
        if (!caughtUp.isDone()) return; // until then, this member may not know the last runs
        jobs.forEach((name, job) -> {
            CompletableFuture<Void> ended = caughtUp.newIncompleteFuture(); // a node's futures also work in the testkit
            running.put(name, ended); // before the question, so that a loss after it finds this run
            try {
                if (ring.owns(name)) runIfDue(name, job, now);
            } catch (RuntimeException failed) { // it would end the timer, while this member keeps its jobs
                System.err.println("the job " + name + " failed: " + failed);
            } finally {
                ended.complete(null);
            }
        });
    }

    private void runIfDue(String name, Job job, Instant now) {
        long period = job.period().toMillis();
        Instant due = Instant.ofEpochMilli(now.toEpochMilli() / period * period);
        Instant last = lastRuns.getString(name).map(Instant::parse).orElse(Instant.MIN);
        // A last run that lies further ahead comes from a wrong clock.
        if (!last.isBefore(due) && last.isBefore(due.plusMillis(2 * period))) return;
        if (due.equals(ownRuns.put(name, due))) return; // on a busy node, the write below waits for its turn
        recorded = lastRuns.put(name, due.toString())
                .thenCompose(WriteResult::replicatedToAll)
                .completeOnTimeout(null, 5, TimeUnit.SECONDS);
        job.work().accept(due);
    }

    /** Three members of one process share five jobs for ten seconds. */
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
                            due -> System.out.println(due + " " + job + " runs on " + node.name()));
                }
                timer.scheduleAtFixedRate(() -> scheduler.tick(Instant.now()), 0, 1, TimeUnit.SECONDS);
            }
            Thread.sleep(10_000);
        }
    }
}
