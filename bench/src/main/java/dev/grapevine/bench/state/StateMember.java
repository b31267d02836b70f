package dev.grapevine.bench.state;

import dev.grapevine.bench.harness.Callers;
import dev.grapevine.bench.harness.PendingWrites;
import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.harness.Worker;
import dev.grapevine.bench.library.Peer;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/** The writers and readers of one member. Keys have 12 bytes. */
final class StateMember {
    static final int VALUE_BYTES = 32;

    private static final VarHandle VALUE = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final int READERS = 2;
    private static final int READS_PER_CLOCK_READING = 256;

    /** Returns the number of entries in the member's replica. The first of these requests opens the map. */
    record CountEntries() implements Request<Integer> {
        @Override
        public Integer run(Worker worker) throws Exception {
            return map(worker).size();
        }
    }

    /** Writes new keys until there are {@code max} more or the time is over. Returns how many. */
    record Write(long max, long millis) implements Request<Long> {
        @Override
        public Long run(Worker worker) throws Exception {
            Peer.ReplicatedMap map = map(worker);
            int index = worker.placement().index();
            AtomicLong written = worker.once(Write.class, AtomicLong::new);
            long first = written.get();
            long end = System.nanoTime() + millis * 1_000_000;
            AtomicLong left = new AtomicLong(max);
            Callers.inThreads(map.writers(), () -> {
                PendingWrites pending = new PendingWrites();
                while (System.nanoTime() < end && left.decrementAndGet() >= 0) {
                    long number = written.getAndIncrement();
                    byte[] value = new byte[VALUE_BYTES];
                    VALUE.set(value, 0, number);
                    pending.add(map.put(key(index, number), value));
                }
                return true;
            });
            return written.get() - first;
        }
    }

    record Reads(long count, long misses, long nanos) {}

    /** Reads random keys among the first {@code keys} of member 0. */
    record Read(long keys, long millis) implements Request<Reads> {
        @Override
        public Reads run(Worker worker) throws Exception {
            Peer.ReplicatedMap map = map(worker);
            String[] wanted = new String[1 << 16];
            SplittableRandom random = new SplittableRandom(1);
            Arrays.setAll(wanted, i -> key(0, random.nextLong(keys)));
            AtomicLong misses = new AtomicLong();
            long start = System.nanoTime();
            long reads = Callers.count(READERS, () -> {
                long count = 0;
                int next = new SplittableRandom().nextInt(wanted.length);
                while (System.nanoTime() - start < millis * 1_000_000) {
                    for (int i = 0; i < READS_PER_CLOCK_READING; i++)
                        if (map.get(wanted[next++ & wanted.length - 1]) == null) misses.incrementAndGet();
                    count += READS_PER_CLOCK_READING;
                }
                return count;
            });
            return new Reads(reads, misses.get(), System.nanoTime() - start);
        }
    }

    private StateMember() {}

    private static Peer.ReplicatedMap map(Worker worker) throws Exception {
        return worker.once(Peer.ReplicatedMap.class, worker.peer()::map);
    }

    private static String key(int writer, long number) {
        long scattered = number * 7_654_321 % 10_000_000; // so that keys are not written in their order
        return "key-" + writer + Long.toString(10_000_000 + scattered).substring(1);
    }
}
