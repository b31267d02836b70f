package dev.grapevine.bench.app;

import static dev.grapevine.bench.harness.Callers.await;
import static dev.grapevine.bench.harness.Callers.payload;
import static dev.grapevine.bench.harness.Callers.random;

import dev.grapevine.bench.harness.Callers;
import dev.grapevine.bench.harness.PendingWrites;
import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.harness.SharedCounters;
import dev.grapevine.bench.harness.Worker;
import dev.grapevine.bench.library.Peer;
import dev.grapevine.bench.library.Placement;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** What one member does for a {@link Workload}. */
final class AppMember {
    private static final int WINDOW = 4096; // messages of one publisher that have not been delivered
    private static final String COUNTER = "bench";
    private static final int BURST = 64;
    private static final int KEYS = 1000; // of the workloads that wait for each write

    /** Opens what the workload needs. All members do so, also those that only answer. */
    record Prepare(Workload workload) implements Request.Action {
        @Override
        public void perform(Worker worker) throws Exception {
            load(worker, workload);
        }
    }

    /** Returns the number of operations. */
    record Run(Workload workload, int millis) implements Request<Long> {
        @Override
        public Long run(Worker worker) throws Exception {
            return load(worker, workload).runUntil(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis));
        }
    }

    /** Fails unless this member's counter comes to the number of all increments. */
    record AwaitSum(long increments) implements Request.Action {
        @Override
        public void perform(Worker worker) {
            await(() -> worker.peer().counterValue(COUNTER) >= increments);
            long sum = worker.peer().counterValue(COUNTER);
            if (sum != increments) throw new IllegalStateException(increments + " increments add up to " + sum);
        }
    }

    private interface Load {
        long runUntil(long endNanos) throws Exception;
    }

    private AppMember() {}

    private static Load load(Worker worker, Workload workload) throws Exception {
        return worker.once(workload.name(), () -> open(worker, workload));
    }

    private static Load open(Worker worker, Workload workload) throws Exception {
        Peer peer = worker.peer();
        int size = workload.sizeBytes();
        return switch (workload.operation()) {
            case CALL -> {
                Peer.Rpc rpc = worker.once(Peer.Rpc.class, peer::rpc);
                yield repeating(workload, () -> {
                    if (rpc.call(1, payload(size)).length != size) throw new IllegalStateException("wrong echo");
                });
            }
            case PUT -> overwriting(peer.map(), worker.placement().index() + "-" + size + "-", workload);
            case PUT_AWAITED -> {
                Peer.ReplicatedMap map = peer.map();
                yield repeating(
                        workload,
                        () -> map.put("a" + random(KEYS), payload(size)).join());
            }
            case PUT_REPLICATED -> {
                BiConsumer<String, byte[]> put = peer.synchronousPut();
                yield repeating(workload, () -> put.accept("r" + random(KEYS), payload(size)));
            }
            case INCREMENT -> {
                Supplier<CompletableFuture<?>> counter = peer.counter(COUNTER);
                yield repeating(workload, () -> counter.get().join());
            }
            case PUBLISH -> publishing(peer, worker.placement(), workload);
            case LOCK -> {
                Consumer<String> lock = peer.lockAndUnlock();
                yield repeating(workload, () -> lock.accept("l" + random(size)));
            }
            case LIMIT -> {
                Consumer<String> limit = peer.takePermit();
                yield repeating(workload, () -> limit.accept("k" + random(size)));
            }
        };
    }

    private static Load repeating(Workload workload, Callers.Step step) {
        return end -> Callers.count(workload.number(), () -> Callers.repeat(end, step));
    }

    /** Overwrites keys of this member's own, as a service does with its sessions. */
    private static Load overwriting(Peer.ReplicatedMap map, String prefix, Workload workload) {
        return end -> Callers.count(map.writers(), () -> {
            PendingWrites pending = new PendingWrites();
            long count = Callers.repeat(
                    end, () -> pending.add(map.put(prefix + random(workload.number()), payload(workload.sizeBytes()))));
            pending.awaitAll();
            return count;
        });
    }

    /** Publishes to random rooms. Each room has its subscriber on one member. */
    private static Load publishing(Peer peer, Placement placement, Workload workload) throws Exception {
        int self = placement.index();
        SharedCounters delivered = new SharedCounters(placement); // by publisher
        List<Peer.Topic> rooms = IntStream.range(0, workload.number())
                .mapToObj(room -> peer.topic(workload.number() + "-" + room))
                .toList();
        for (int room = self; room < rooms.size(); room += Workload.MEMBERS)
            rooms.get(room).subscribe((message, offset) -> delivered.increment(message[offset]));
        return end -> {
            long first = delivered.get(self);
            AtomicLong published = new AtomicLong(first);
            Callers.repeat(end, () -> {
                await(() -> published.get() - delivered.get(self) < WINDOW);
                for (int i = 0; i < BURST; i++) {
                    byte[] message = payload(workload.sizeBytes());
                    message[0] = (byte) self;
                    Callers.any(rooms).publishAndWait(message);
                }
                published.addAndGet(BURST);
            });
            await(() -> published.get() == delivered.get(self));
            return published.get() - first;
        };
    }
}
