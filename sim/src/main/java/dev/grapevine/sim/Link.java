package dev.grapevine.sim;

/**
 * The properties of the path from one host to another.
 *
 * @param latency the one-way latency
 * @param jitterNanos upper bound of a uniform delay added to the latency, {@code >= 0}
 * @param loss the packet loss model
 * @param duplicate probability that a datagram arrives twice, {@code 0..1}
 * @param reorder probability that a datagram is delayed so that later ones overtake it, {@code 0..1}
 * @param reorderNanos maximum delay of a reordered datagram, {@code >= 0}
 * @param corrupt probability of a bit flip that the network's checksums miss, {@code 0..1}
 * @param mtuBytes the largest UDP payload, {@code 64..65507}; larger datagrams are dropped
 */
public record Link(
        Latency latency,
        long jitterNanos,
        Loss loss,
        double duplicate,
        double reorder,
        long reorderNanos,
        double corrupt,
        int mtuBytes) {
    /** A quiet LAN: 0.2 ms to 0.6 ms latency and no loss. */
    public static final Link LAN =
            new Link(new Latency.Uniform(200_000, 600_000), 0, Loss.NONE, 0, 0, 10_000_000, 0, 65_507);

    public Link {
        if (jitterNanos < 0 || reorderNanos < 0)
            throw new IllegalArgumentException(
                    "jitterNanos and reorderNanos must not be negative: " + jitterNanos + ", " + reorderNanos);
        checkProbability("duplicate", duplicate);
        checkProbability("reorder", reorder);
        checkProbability("corrupt", corrupt);
        if (mtuBytes < 64 || mtuBytes > 65_507)
            throw new IllegalArgumentException("mtuBytes must be in 64..65507: " + mtuBytes);
    }

    /** Returns a copy with the given latency model. */
    public Link latency(Latency latency) {
        return new Link(latency, jitterNanos, loss, duplicate, reorder, reorderNanos, corrupt, mtuBytes);
    }

    /** Returns a copy with jitter of up to {@code nanos}. */
    public Link jitter(long nanos) {
        return new Link(latency, nanos, loss, duplicate, reorder, reorderNanos, corrupt, mtuBytes);
    }

    /** Returns a copy that loses each datagram with the given probability. */
    public Link loss(double probability) {
        return loss(new Loss.Independent(probability));
    }

    /** Returns a copy with the given loss model. */
    public Link loss(Loss loss) {
        return new Link(latency, jitterNanos, loss, duplicate, reorder, reorderNanos, corrupt, mtuBytes);
    }

    /** Returns a copy that duplicates each datagram with the given probability. */
    public Link duplicate(double probability) {
        return new Link(latency, jitterNanos, loss, probability, reorder, reorderNanos, corrupt, mtuBytes);
    }

    /** Returns a copy that delays each datagram by up to {@code nanos} with the given probability. */
    public Link reorder(double probability, long nanos) {
        return new Link(latency, jitterNanos, loss, duplicate, probability, nanos, corrupt, mtuBytes);
    }

    /** Returns a copy that flips one bit of a datagram with the given probability. */
    public Link corrupt(double probability) {
        return new Link(latency, jitterNanos, loss, duplicate, reorder, reorderNanos, probability, mtuBytes);
    }

    /** Returns a copy that drops datagrams larger than {@code bytes}. */
    public Link mtu(int bytes) {
        return new Link(latency, jitterNanos, loss, duplicate, reorder, reorderNanos, corrupt, bytes);
    }

    private static void checkProbability(String name, double value) {
        if (!(value >= 0 && value <= 1)) throw new IllegalArgumentException(name + " must be in 0..1: " + value);
    }
}
