package dev.grapevine.bench.flow;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;

/**
 * The publisher and the listener of one member. The publisher stays within a window of the slowest listener, which it sees
 * in a shared file. So all libraries have the same flow control, and none has a reason to drop a message.
 */
final class TopicWorkload {
    /** The size of the messages that {@link #pace} publishes. */
    static final int PACED_BYTES = 128;

    private static final VarHandle MESSAGE =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final VarHandle PROGRESS =
            MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final int SLOT_BYTES = 128; // per member, so that no two share a cache line
    private static final int MAX_MEMBERS = 64;
    private static final int WINDOW_MESSAGES = 8192;
    private static final int WINDOW_BYTES = 8 << 20;
    private static final long STALL_NANOS = 5_000_000_000L;

    private final Peer peer;
    private final int index;
    private final ByteBuffer progress; // the last sequence number of each member's listener
    private final long[] latencies = new long[1 << 18];
    private volatile int samples;
    private long last; // the listener writes these three before its progress, which makes them visible
    private long received;
    private long outOfOrder;
    private long sent;

    TopicWorkload(Peer peer, int index, Path work) throws IOException {
        this.peer = peer;
        this.index = index;
        try (FileChannel file =
                FileChannel.open(progressFile(work), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            progress = file.map(FileChannel.MapMode.READ_WRITE, 0, MAX_MEMBERS * SLOT_BYTES);
        }
    }

    /** Creates the shared file for a new cluster. */
    static void resetProgress(Path work) throws IOException {
        Files.write(progressFile(work), new byte[MAX_MEMBERS * SLOT_BYTES]);
    }

    private static Path progressFile(Path work) {
        return work.resolve("progress");
    }

    // ---- listening

    void arrived(byte[] bytes, int offset) {
        long sequence = (long) MESSAGE.get(bytes, offset);
        long sentNanos = (long) MESSAGE.get(bytes, offset + 8);
        if (sentNanos != 0 && samples < latencies.length) {
            int sample = samples;
            latencies[sample] = System.nanoTime() - sentNanos; // all processes of a machine share this clock
            samples = sample + 1;
        }
        if (sequence <= last) outOfOrder++;
        last = Math.max(last, sequence);
        received++;
        PROGRESS.setRelease(progress, index * SLOT_BYTES, last);
    }

    /** Returns the highest sequence number, the number of messages, and how many were duplicates or out of order. */
    long[] received() {
        return new long[] {progressOf(index), received, outOfOrder};
    }

    /** Returns the latencies since the last call, in nanoseconds. */
    long[] takeLatencies() {
        long[] taken = Arrays.copyOf(latencies, samples);
        samples = 0;
        return taken;
    }

    // ---- publishing

    /** Publishes as fast as the slowest listener follows. Returns the messages, and the nanoseconds until all had them. */
    long[] flood(int members, int sizeBytes, long millis) throws Exception {
        int window = Math.min(WINDOW_MESSAGES, WINDOW_BYTES / sizeBytes);
        long first = sent;
        long start = System.nanoTime();
        while (System.nanoTime() - start < millis * 1_000_000 && isWithin(members, sent - window * 3L / 4))
            burst(sizeBytes, window / 4);
        await(members, sent);
        return new long[] {sent - first, System.nanoTime() - start};
    }

    private boolean isWithin(int members, long sequence) throws Exception {
        return slowest(members) >= sequence || await(members, sequence);
    }

    private void burst(int sizeBytes, int count) throws Exception {
        for (int i = 0; i < count; i++) publish(sizeBytes, 0);
    }

    /** Publishes in a Poisson process, each message with the time of its call. Returns what {@link #flood} does. */
    long[] pace(int members, int perSecond, long millis) throws Exception {
        SplittableRandom random = new SplittableRandom(1);
        long first = sent;
        long start = System.nanoTime();
        for (long due = start;
                (due += (long) (random.nextExponential() * 1e9 / perSecond)) - start < millis * 1_000_000; ) {
            for (long left; (left = due - System.nanoTime()) > 0; ) LockSupport.parkNanos(left);
            publish(PACED_BYTES, System.nanoTime());
            peer.flush();
        }
        await(members, sent);
        return new long[] {sent - first, System.nanoTime() - start};
    }

    private void publish(int sizeBytes, long nowNanos) throws Exception {
        byte[] message = new byte[sizeBytes];
        MESSAGE.set(message, 0, ++sent);
        MESSAGE.set(message, 8, nowNanos);
        peer.publish(message);
    }

    /** Waits until every listener has reached {@code sequence}. Returns false if the slowest stalls. */
    private boolean await(int members, long sequence) throws Exception {
        peer.flush();
        long movedNanos = System.nanoTime();
        for (long before = -1, now; (now = slowest(members)) < sequence; before = now) {
            if (now != before) movedNanos = System.nanoTime();
            else if (System.nanoTime() - movedNanos > STALL_NANOS) return false;
            LockSupport.parkNanos(500_000);
        }
        return true;
    }

    private long slowest(int members) {
        long least = Long.MAX_VALUE;
        for (int i = 1; i < members; i++) least = Math.min(least, progressOf(i));
        long own = progressOf(0);
        return own == 0 ? least : Math.min(least, own); // some libraries do not deliver to the publisher
    }

    private long progressOf(int member) {
        return (long) PROGRESS.getAcquire(progress, member * SLOT_BYTES);
    }
}
