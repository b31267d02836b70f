package dev.grapevine.testkit.guarantees;

import dev.grapevine.coordination.DistributedLock;
import dev.grapevine.coordination.Lease;
import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Workload;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** Contends for locks, and holds them for random times. A faulty member hangs with a lock, or abandons its future. */
@SuppressWarnings("FutureReturnValueIgnored") // the history has each outcome
final class LockWorkload implements Workload {
    static final String PREFIX = "lock/";

    /** Sound code holds this lock for 10 ms. */
    static final String QUICK = PREFIX + "quick";

    private static final List<String> CONTENDED = List.of(PREFIX + "a", PREFIX + "b");
    private static final List<String> RESERVED = List.of(PREFIX + "x", PREFIX + "y", PREFIX + "z");
    private static final double QUICK_TIMEOUT = 5;

    record Acquire(String lock, double timeout) implements Call.Timed {}

    record Reserve(String lock, long token, double seconds) {}

    /** The holder has closed a lease, without asking whether it was still held. */
    record Closed(String lock, long token) {}

    /** Its {@code onLost} listener was called. */
    record ToldLost(String lock, long token) {}

    private final Claims claims = new Claims();

    @Override
    public void step(Instance instance) {
        RandomGenerator random = instance.random();
        if (!instance.pod().isParticipant()) return;
        if (instance.remaining(Cause.ABANDONED_FUTURES) > 0 && random.nextBoolean()) {
            // A stage that has timed out does not run, so nobody gets a lease that is granted later.
            DistributedLock lock = GroupWorkload.group(instance).lock(QUICK);
            Duration timeout = RpcWorkload.seconds(QUICK_TIMEOUT);
            (random.nextBoolean()
                            ? lock.acquire(timeout).thenAccept(Lease::release)
                            : lock.withLock(timeout, lease -> {}))
                    .orTimeout(random.nextInt(1_000), TimeUnit.MICROSECONDS);
        } else if (random.nextInt(3) == 0) acquire(instance, QUICK, QUICK_TIMEOUT, 0.01);
        else if (random.nextBoolean())
            acquire(
                    instance,
                    instance.pick(CONTENDED),
                    random.nextDouble(0.001, 6),
                    random.nextInt(8) == 0 ? random.nextDouble(8) : 0.02);
        else if (random.nextBoolean()) acquire(instance, instance.pick(RESERVED), random.nextDouble(0.001, 6), 0);
    }

    private void acquire(Instance instance, String lock, double timeout, double seconds) {
        instance.call(
                        new Acquire(lock, timeout),
                        () -> GroupWorkload.group(instance).lock(lock).acquire(RpcWorkload.seconds(timeout)))
                .thenAccept(lease -> {
                    Claims.Claim claim = claims.add(instance, lock, lease);
                    lease.onLost(() -> instance.record(new ToldLost(lock, lease.fencingToken())));
                    if (RESERVED.contains(lock))
                        reserve(instance, lock, lease, instance.random().nextDouble(1, 30));
                    else if (!lock.equals(QUICK) && instance.random().nextInt(30) == 0)
                        reserve(instance, lock, lease, 1);
                    instance.after(
                            lock.equals(QUICK) ? seconds : Math.max(seconds, instance.remaining(Cause.HANGING_CODE)),
                            () -> {
                                claims.remove(claim);
                                instance.record(new Closed(lock, lease.fencingToken()));
                                lease.release();
                            });
                });
    }

    private static void reserve(Instance instance, String lock, Lease lease, double seconds) {
        instance.call(
                new Reserve(lock, lease.fencingToken(), seconds), () -> lease.reserve(RpcWorkload.seconds(seconds)));
    }

    @Override
    public void sample(Instance instance) {
        claims.sample(instance);
    }
}
