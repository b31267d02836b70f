package dev.grapevine.core;

import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;

/**
 * Virtual time and lossy links for the tests of this module, which cannot use the simulator because that depends on it.
 * Nodes are numbers, and a message is the action that runs when it arrives; what they mean is up to a fixture. Datagrams
 * can be lost, duplicated and reordered. Streams keep their order. A run is deterministic for a seed.
 */
public final class VirtualNetwork {
    /** Ticks a machine at its deadline. */
    public final class Alarm {
        private final Runnable tick;
        private long dueNanos = Long.MAX_VALUE;

        private Alarm(Runnable tick) {
            this.tick = tick;
        }

        /** Rings no later than at this time; {@link Long#MAX_VALUE} is never. */
        public void ringBy(long deadlineNanos) {
            long atNanos = Math.max(nowNanos, deadlineNanos);
            if (atNanos >= dueNanos) return;
            dueNanos = atNanos;
            at(atNanos, () -> {
                if (dueNanos != atNanos) return;
                cancel();
                tick.run();
            });
        }

        public void cancel() {
            dueNanos = Long.MAX_VALUE;
        }
    }

    private record Scheduled(long atNanos, long order, Runnable action) implements Comparable<Scheduled> {
        @Override
        public int compareTo(Scheduled other) {
            return atNanos == other.atNanos ? Long.compare(order, other.order) : Long.compare(atNanos, other.atNanos);
        }
    }

    private record Link(int from, int to) {}

    private final RandomGenerator random;
    private final PriorityQueue<Scheduled> queue = new PriorityQueue<>();
    private final Map<Link, Long> lastStreamArrivalNanos = new HashMap<>(); // never iterated
    private BiPredicate<Integer, Integer> packetFilter = (from, to) -> true;
    private int[] groups = {0};
    private double lossRate;
    private double duplicationRate;
    private long minDelayNanos = 200_000;
    private long maxDelayNanos = 5_000_000;
    private long nowNanos;
    private long order;

    public VirtualNetwork(RandomGenerator random) {
        this.random = random;
    }

    /** Returns a network without loss, on which everything takes the same time. */
    public static VirtualNetwork withDelay(long nanos) {
        var network =
                new VirtualNetwork(RandomGeneratorFactory.of("L64X128MixRandom").create(0));
        network.delay(nanos, nanos);
        return network;
    }

    // ---- links

    /** Sets the share of datagrams that are lost. */
    public void loss(double rate) {
        lossRate = rate;
    }

    /** Sets the share of datagrams that arrive twice. */
    public void duplicates(double rate) {
        duplicationRate = rate;
    }

    /** Sets the shortest and longest delay of a message; 0.2 to 5 ms by default. */
    public void delay(long minNanos, long maxNanos) {
        minDelayNanos = minNanos;
        maxDelayNanos = maxNanos;
    }

    /** Drops the datagrams for which this predicate over sender and receiver is false. */
    public void packetFilter(BiPredicate<Integer, Integer> filter) {
        packetFilter = filter;
    }

    /** Moves node {@code i} to group {@code groups[i % groups.length]}. No datagram arrives from another group. */
    public void partition(int... groups) {
        this.groups = groups.clone();
    }

    public int group(int node) {
        return groups[node % groups.length];
    }

    public boolean connects(int from, int to) {
        return group(from) == group(to);
    }

    public long maxDelayNanos() {
        return maxDelayNanos;
    }

    /** Draws the delay of one message. */
    public long nextDelayNanos() {
        return minDelayNanos + random.nextLong(maxDelayNanos - minDelayNanos + 1);
    }

    public void sendDatagram(int from, int to, Runnable arrival) {
        long delayNanos = nextDelayNanos();
        if (!packetFilter.test(from, to) || happens(lossRate)) return;
        Runnable unlessPartitioned = () -> {
            if (connects(from, to)) arrival.run();
        };
        after(delayNanos, unlessPartitioned);
        if (happens(duplicationRate)) after(3 * delayNanos, unlessPartitioned);
    }

    private boolean happens(double rate) {
        return rate > 0 && random.nextDouble() < rate;
    }

    /** Runs the arrival after all earlier ones of this stream. What a partition does to a stream is up to the fixture. */
    public void sendOnStream(int from, int to, Runnable arrival) {
        long atNanos = nowNanos + nextDelayNanos();
        at(lastStreamArrivalNanos.merge(new Link(from, to), atNanos, (last, at) -> Math.max(last + 1, at)), arrival);
    }

    // ---- time

    public long nowNanos() {
        return nowNanos;
    }

    public Alarm alarm(Runnable tick) {
        return new Alarm(tick);
    }

    /** Schedules an action. Those of the same time run in the order in which they were scheduled. */
    public void at(long atNanos, Runnable action) {
        queue.add(new Scheduled(atNanos, order++, action));
    }

    public void after(long nanos, Runnable action) {
        at(nowNanos + nanos, action);
    }

    /** Advances time by {@code nanos}. */
    public void run(long nanos) {
        runUntil(nowNanos + nanos);
    }

    /** Advances time to {@code untilNanos}. */
    public void runUntil(long untilNanos) {
        for (Scheduled next; (next = queue.peek()) != null && next.atNanos <= untilNanos; ) {
            queue.remove();
            nowNanos = next.atNanos;
            next.action.run();
        }
        nowNanos = Math.max(nowNanos, untilNanos);
    }

    /** Advances time until the condition holds, by at most {@code timeoutNanos}. Returns whether it holds. */
    public boolean runUntil(BooleanSupplier condition, long timeoutNanos) {
        long endNanos = nowNanos + timeoutNanos;
        while (!condition.getAsBoolean()) {
            Scheduled next = queue.peek();
            if (next == null || next.atNanos > endNanos) return false;
            runUntil(next.atNanos);
        }
        return true;
    }
}
