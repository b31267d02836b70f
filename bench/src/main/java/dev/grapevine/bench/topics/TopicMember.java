package dev.grapevine.bench.topics;

import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.harness.SharedCounters;
import dev.grapevine.bench.harness.Worker;
import dev.grapevine.bench.library.Peer;
import dev.grapevine.bench.library.Placement;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;

/**
 * The publisher and the listener of one member. The publisher stays within a window of the slowest listener, which it sees
 * in a shared file. So all libraries have the same flow control, and none has a reason to drop a message.
 */
final class TopicMember {
    /** The size of the messages that {@link Pace} publishes. */
    static final int PACED_BYTES = 128;

    private static final VarHandle MESSAGE =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final int WINDOW_MESSAGES = 8192;
    private static final int WINDOW_BYTES = 8 << 20;
    private static final long STALL_NANOS = 5_000_000_000L;

    private final Peer.Topic topic;
    private final int index;
    private final SharedCounters progress; // the last sequence number of each member's listener
    private final long[] latencies = new long[1 << 18];
    private volatile int samples;
    private long last; // the listener writes these three before its progress, which makes them visible
    private long received;
    private long outOfOrder;
    private long sent;

    record Subscribe() implements Request.Action {
        @Override
        public void perform(Worker worker) throws Exception {
            of(worker).topic.subscribe(of(worker)::arrived);
        }
    }

    /** @param nanos until all members had the messages */
    record Sent(long messages, long nanos) {}

    record Flood(int members, int sizeBytes, int millis) implements Request<Sent> {
        @Override
        public Sent run(Worker worker) throws Exception {
            return of(worker).flood(members, sizeBytes, millis);
        }
    }

    record Pace(int members, int perSecond, int millis) implements Request<Sent> {
        @Override
        public Sent run(Worker worker) throws Exception {
            return of(worker).pace(members, perSecond, millis);
        }
    }

    /**
     * What a listener has received.
     *
     * @param outOfOrder includes duplicates
     * @param latencyNanos of the paced messages since the last request
     */
    @SuppressWarnings("ArrayRecordComponent") // it is only carried, never compared
    record Received(long highestSequence, long messages, long outOfOrder, long[] latencyNanos) {}

    record TakeReceived() implements Request<Received> {
        @Override
        public Received run(Worker worker) throws Exception {
            return of(worker).takeReceived();
        }
    }

    private TopicMember(Peer peer, Placement placement) throws IOException {
        topic = peer.topic("bench");
        index = placement.index();
        progress = new SharedCounters(placement);
    }

    private static TopicMember of(Worker worker) throws Exception {
        return worker.once(TopicMember.class, () -> new TopicMember(worker.peer(), worker.placement()));
    }

    // ---- listening

    private void arrived(byte[] bytes, int offset) {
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
        progress.set(index, last);
    }

    private Received takeReceived() {
        Received taken = new Received(progress.get(index), received, outOfOrder, Arrays.copyOf(latencies, samples));
        samples = 0;
        return taken;
    }

    // ---- publishing

    /** Publishes as fast as the slowest listener follows. */
    private Sent flood(int members, int sizeBytes, long millis) throws Exception {
        int window = Math.min(WINDOW_MESSAGES, WINDOW_BYTES / sizeBytes);
        long first = sent;
        long start = System.nanoTime();
        while (System.nanoTime() - start < millis * 1_000_000 && isWithin(members, sent - window * 3L / 4))
            burst(sizeBytes, window / 4);
        await(members, sent);
        return new Sent(sent - first, System.nanoTime() - start);
    }

    private boolean isWithin(int members, long sequence) throws Exception {
        return slowest(members) >= sequence || await(members, sequence);
    }

    private void burst(int sizeBytes, int count) throws Exception {
        for (int i = 0; i < count; i++) publish(sizeBytes, 0);
    }

    /** Publishes in a Poisson process, each message with the time of its call. */
    private Sent pace(int members, int perSecond, long millis) throws Exception {
        SplittableRandom random = new SplittableRandom(1);
        long first = sent;
        long start = System.nanoTime();
        for (long due = start;
                (due += (long) (random.nextExponential() * 1e9 / perSecond)) - start < millis * 1_000_000; ) {
            for (long left; (left = due - System.nanoTime()) > 0; ) LockSupport.parkNanos(left);
            publish(PACED_BYTES, System.nanoTime());
            topic.flush();
        }
        await(members, sent);
        return new Sent(sent - first, System.nanoTime() - start);
    }

    private void publish(int sizeBytes, long nowNanos) throws Exception {
        byte[] message = new byte[sizeBytes];
        MESSAGE.set(message, 0, ++sent);
        MESSAGE.set(message, 8, nowNanos);
        topic.publish(message);
    }

    /** Waits until every listener has reached {@code sequence}. Returns false if the slowest stalls. */
    private boolean await(int members, long sequence) throws Exception {
        topic.flush();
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
        for (int i = 1; i < members; i++) least = Math.min(least, progress.get(i));
        long own = progress.get(0);
        return own == 0 ? least : Math.min(least, own); // some libraries do not deliver to the publisher
    }
}
