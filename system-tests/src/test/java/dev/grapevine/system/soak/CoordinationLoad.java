package dev.grapevine.system.soak;

import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.Job;
import dev.grapevine.coordination.Lease;
import dev.grapevine.coordination.RateLimit;
import dev.grapevine.coordination.RateLimiter;
import dev.grapevine.coordination.Schedule;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** A member's use of an exclusive ring, jobs, locks, leader election and a rate limit. */
final class CoordinationLoad {
    static final int JOBS = 10;
    static final int JOB_PERIOD = 20;
    static final int PERMITS_PER_SECOND = 5;

    /** What must always have one owner: three keys of a ring, a contended lock, and the leadership. */
    static final List<String> LEASED_KEYS = List.of("a", "b", "c", "lock", "leader");

    private final Journal journal;
    private final Coordination group;
    private volatile @Nullable Lease term;

    CoordinationLoad(Grapevine node, Journal journal, int members) {
        this.journal = journal;
        Ring ring = node.ring("shards", RingOptions.exclusive(members));
        for (String key : List.of("a", "b", "c"))
            journal.every(500, () -> journal.sample(key, () -> ring.fencingToken(key)));
        group = Coordination.open(node, "soak", RingOptions.exclusive(members));
    }

    void start() {
        Schedule schedule = Schedule.cron("*/" + JOB_PERIOD + " * * * * *", ZoneOffset.UTC);
        List<Job> jobs = new ArrayList<>();
        for (int i = 0; i < JOBS; i++) {
            String job = "job-" + i;
            jobs.add(group.jobs()
                    .schedule(job, schedule, run -> journal.write("job " + job + " " + run.scheduledTime())));
        }
        journal.every(1_000, () -> {
            // Their records are replicated state too.
            while (journal.writesStopped() && !jobs.isEmpty()) jobs.removeLast().stop(Duration.ofSeconds(1));
        });
        group.lock("leader").onElected(lease -> term = lease);
        journal.every(200, () -> sample("leader", term));
        journal.every(500, this::holdLock);
        RateLimiter limiter = group.rateLimiter("api", RateLimit.of(PERMITS_PER_SECOND, Duration.ofSeconds(1)));
        journal.every(200, () -> decide(limiter));
        journal.every(2 * Journal.INTERVAL_MILLIS, () -> useOnce(limiter));
    }

    private void holdLock() {
        try (Lease lease = group.lock("lock").acquire(Duration.ofSeconds(10)).join()) {
            sample("lock", lease);
            LockSupport.parkNanos(20_000_000); // the work, during which others queue up
            sample("lock", lease);
        }
    }

    private void sample(String key, @Nullable Lease lease) {
        if (lease != null)
            journal.sample(key, () -> lease.isHeld() ? OptionalLong.of(lease.fencingToken()) : OptionalLong.empty());
    }

    private void decide(RateLimiter limiter) {
        RateLimiter.Decision decision = limiter.tryAcquire("shared").join();
        if (decision.isFallback()) journal.write("failed the rate limiter fell back");
        else if (decision.isAllowed()) journal.write("permit");
    }

    /** Names that never return must leave nothing on the heap. */
    private void useOnce(RateLimiter limiter) {
        String name = UUID.randomUUID().toString();
        limiter.tryAcquire(name).join();
        group.lock(name).acquire(Duration.ofSeconds(10)).join().close();
    }
}
