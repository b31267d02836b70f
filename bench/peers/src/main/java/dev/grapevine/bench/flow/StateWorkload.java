package dev.grapevine.bench.flow;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/** The writers and readers of one member. Keys have 12 bytes. */
final class StateWorkload {
    static final int VALUE_BYTES = 32;

    private static final VarHandle VALUE = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final int READERS = 2;
    private static final int READS_PER_CLOCK_READING = 256;

    private final Peer peer;
    private final int index;
    private final AtomicLong written = new AtomicLong();

    StateWorkload(Peer peer, int index) {
        this.peer = peer;
        this.index = index;
    }

    private static String key(int writer, long number) {
        long scattered = number * 7_654_321 % 10_000_000; // so that keys are not written in their order
        return "key-" + writer + Long.toString(10_000_000 + scattered).substring(1);
    }

    /** Writes new keys until there are {@code max} more or the time is over. Returns how many. */
    long write(long max, long millis) throws InterruptedException {
        long first = written.get();
        long end = System.nanoTime() + millis * 1_000_000;
        AtomicLong left = new AtomicLong(max);
        inThreads(peer.writers(), () -> {
            while (System.nanoTime() < end && left.decrementAndGet() >= 0) {
                long number = written.getAndIncrement();
                byte[] value = new byte[VALUE_BYTES];
                VALUE.set(value, 0, number);
                peer.put(key(index, number), value);
            }
        });
        return written.get() - first;
    }

    /** Reads random keys among the first {@code keys} of member 0. Returns the reads, the misses and the nanoseconds. */
    long[] read(long keys, long millis) throws InterruptedException {
        String[] wanted = new String[1 << 16];
        SplittableRandom random = new SplittableRandom(1);
        Arrays.setAll(wanted, i -> key(0, random.nextLong(keys)));
        AtomicLong reads = new AtomicLong();
        AtomicLong misses = new AtomicLong();
        long start = System.nanoTime();
        inThreads(READERS, () -> {
            int next = new SplittableRandom().nextInt(wanted.length);
            while (System.nanoTime() - start < millis * 1_000_000) {
                for (int i = 0; i < READS_PER_CLOCK_READING; i++)
                    if (peer.get(wanted[next++ & wanted.length - 1]) == null) misses.incrementAndGet();
                reads.addAndGet(READS_PER_CLOCK_READING);
            }
        });
        return new long[] {reads.get(), misses.get(), System.nanoTime() - start};
    }

    private static void inThreads(int count, Runnable work) throws InterruptedException {
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < count; i++)
            threads.add(Thread.ofPlatform().name("flow-" + i).start(work));
        for (Thread thread : threads) thread.join();
    }
}
