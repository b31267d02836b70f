package dev.grapevine.bench.service;

import dev.grapevine.bench.harness.Callers;
import dev.grapevine.bench.harness.PendingWrites;
import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.harness.Worker;
import dev.grapevine.bench.library.Peer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** What a member does for the workloads that write new keys as fast as they can. Keys have 12 bytes. */
final class Writes {
    static final Duration TIME_TO_LIVE = Duration.ofSeconds(2);

    private static final int BYTES = 32;
    private static final int LIVE_KEYS = 10_000; // of each member that deletes its old ones

    /** Opens the map. All members do so before any writes, or one of Infinispan may never see a write. */
    record Open() implements Request.Action {
        @Override
        public void perform(Worker worker) {
            worker.peer().map();
        }
    }

    /** Returns the number of new keys. */
    record Burst(Workload workload, int millis) implements Request<Long> {
        @Override
        public Long run(Worker worker) throws Exception {
            Peer.ReplicatedMap map = worker.peer().map();
            int self = worker.placement().index();
            AtomicInteger keys = new AtomicInteger();
            long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
            return Callers.count(map.writers(), () -> {
                PendingWrites pending = new PendingWrites();
                long count = Callers.repeat(end, () -> {
                    int number = keys.getAndIncrement();
                    byte[] value = Audience.value(self, BYTES);
                    if (workload == Workload.EXPIRING) pending.add(map.put(key(self, number), value, TIME_TO_LIVE));
                    else {
                        pending.add(map.put(key(self, number), value));
                        if (number >= LIVE_KEYS) pending.add(map.remove(key(self, number - LIVE_KEYS)));
                    }
                });
                pending.awaitAll();
                return count;
            });
        }
    }

    /** The first member writes keys that outlive the measurement. Returns when this member has them all. */
    record Fill(int entries) implements Request.Action {
        @Override
        public void perform(Worker worker) throws Exception {
            Peer.ReplicatedMap map = worker.peer().map();
            int expected = entries + worker.placement().count(); // with the marks of AwaitWrites
            AtomicInteger keys = new AtomicInteger();
            if (worker.placement().index() == 0)
                Callers.inThreads(map.writers(), () -> {
                    PendingWrites pending = new PendingWrites();
                    for (int number; (number = keys.getAndIncrement()) < entries; )
                        pending.add(map.put(key(0, number), Callers.payload(BYTES), Duration.ofHours(1)));
                    pending.awaitAll();
                    return true;
                });
            while (map.size() < expected) Thread.sleep(100);
        }
    }

    private Writes() {}

    private static String key(int member, int number) {
        return Long.toString((member + 1) * 100_000_000_000L + number);
    }
}
