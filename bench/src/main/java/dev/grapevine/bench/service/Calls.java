package dev.grapevine.bench.service;

import static dev.grapevine.bench.harness.Callers.payload;
import static dev.grapevine.bench.harness.Callers.random;

import dev.grapevine.bench.harness.Callers;
import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.harness.Worker;
import dev.grapevine.bench.library.Peer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/** What a member does for the workloads whose callers wait for each operation. */
final class Calls {
    private static final int BYTES = 128;
    private static final int KEYS = 1000;

    /** Opens what the workload needs. All members do so, also those that only answer. */
    record Prepare(Workload workload) implements Request.Action {
        @Override
        public void perform(Worker worker) throws Exception {
            step(worker, workload);
        }
    }

    /** Returns the latency of each operation in nanoseconds. */
    record Run(Workload workload, int millis) implements Request<long[]> {
        @Override
        public long[] run(Worker worker) throws Exception {
            Callers.Step step = step(worker, workload);
            long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
            return Callers.inThreads(workload.threads, () -> call(step, end)).stream()
                    .flatMapToLong(latencies -> latencies)
                    .toArray();
        }

        /** With a rate, the calls are due at random moments (a Poisson process), and a late caller catches up. */
        private LongStream call(Callers.Step step, long end) throws Exception {
            double gapNanos =
                    workload.perSecond == 0 ? 0 : 1e9 * workload.actors * workload.threads / workload.perSecond;
            LongStream.Builder latencies = LongStream.builder();
            long due = System.nanoTime();
            while (true) {
                due = Math.min(
                        end,
                        due + (long) (gapNanos * ThreadLocalRandom.current().nextExponential()));
                long start;
                while ((start = System.nanoTime()) < due) LockSupport.parkNanos(due - start);
                if (start >= end) return latencies.build();
                step.run();
                latencies.add(System.nanoTime() - start);
            }
        }
    }

    /** Takes the lock that {@link AwaitLock} waits for, and keeps it. */
    record HoldLock() implements Request.Action {
        @Override
        public void perform(Worker worker) {
            worker.peer().lockForGood().accept("held");
        }
    }

    /** Starts waiting for the lock in the background. */
    record RequestLock() implements Request.Action {
        @Override
        public void perform(Worker worker) throws Exception {
            worker.once(RequestLock.class, () -> acquiredNanos(worker));
        }
    }

    /** Returns the {@link System#nanoTime} at which this member got the lock. */
    record AwaitLock() implements Request<Long> {
        @Override
        public Long run(Worker worker) throws Exception {
            return worker.once(RequestLock.class, () -> acquiredNanos(worker)).join();
        }
    }

    private Calls() {}

    private static CompletableFuture<Long> acquiredNanos(Worker worker) {
        Consumer<String> lock = worker.peer().lockForGood();
        return CompletableFuture.supplyAsync(() -> {
            lock.accept("held");
            return System.nanoTime();
        });
    }

    private static Callers.Step step(Worker worker, Workload workload) throws Exception {
        return worker.once(workload, () -> open(worker, workload));
    }

    private static Callers.Step open(Worker worker, Workload workload) throws Exception {
        Peer peer = worker.peer();
        int self = worker.placement().index();
        String prefix = self + "-";
        AtomicLong names = new AtomicLong();
        return switch (workload) {
            case RPC, RPC_TLS, RPC_BUSY -> {
                Peer.Rpc rpc = peer.rpc();
                if (workload == Workload.RPC_BUSY && self <= 1)
                    Thread.ofPlatform().daemon().start(Calls::compute);
                yield () -> {
                    if (rpc.call(1, payload(BYTES)).length != BYTES) throw new IllegalStateException("wrong echo");
                };
            }
            case FLUSH_1, FLUSH_16, ACKNOWLEDGED_WRITES -> {
                BiConsumer<String, byte[]> put =
                        workload == Workload.ACKNOWLEDGED_WRITES ? peer.synchronousPut() : peer.durablePut();
                yield () -> put.accept(prefix.concat(Integer.toString(random(KEYS))), payload(BYTES));
            }
            case ONE_LOCK, CRASHED_HOLDER -> {
                Consumer<String> lock = peer.lockAndUnlock();
                yield () -> lock.accept("one");
            }
            case DISTINCT_LOCKS -> {
                Consumer<String> lock = peer.lockAndUnlock();
                yield () -> lock.accept(prefix.concat(Long.toString(names.incrementAndGet())));
            }
            case LISTENERS_3, LISTENERS_8 -> {
                Peer.ReplicatedMap map = peer.map();
                yield () -> map.put(prefix.concat(Long.toString(names.incrementAndGet())), Audience.value(self, BYTES))
                        .join();
            }
            default -> throw new IllegalArgumentException(workload + " has no callers");
        };
    }

    /** Keeps one core busy until the process ends. */
    private static void compute() {
        while (!Thread.interrupted()) ThreadLocalRandom.current().nextGaussian();
    }
}
