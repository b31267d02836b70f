package dev.grapevine.coordinates.engine;

import dev.grapevine.coordinates.Coordinate;
import java.util.HashMap;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * Computes this node's {@link Coordinate} from measured round trips: Vivaldi with height vectors (Dabek et al., SIGCOMM
 * 2004), the adjustment term of Lee et al. (2010), a median filter, and gravity (Ledlie et al., NSDI 2007) so that the
 * space does not drift. The results equal those of hashicorp/serf's coordinate/client.go bit for bit.
 */
public final class Vivaldi {
    private static final double ERROR_MAX = 1.5;
    private static final double HEIGHT_MIN = 1e-5;
    private static final double ERROR_GAIN = 0.25; // the paper's c_e
    private static final double POSITION_GAIN = 0.25; // the paper's c_c
    private static final double GRAVITY_RHO = 150;
    private static final double EPSILON = 1e-6;
    private static final int ADJUSTMENT_WINDOW = 20;
    private static final long MAX_RTT_NANOS = 10_000_000_000L;

    /** The first coordinate of every node. */
    public static final Coordinate ORIGIN = new Coordinate(new double[Coordinate.DIMENSIONS], ERROR_MAX, 0, HEIGHT_MIN);

    private final RandomGenerator random;
    private final Map<String, LatencyFilter> latencies = new HashMap<>(); // only looked up, never iterated
    private final double[] adjustments = new double[ADJUSTMENT_WINDOW];
    private Coordinate coordinate = ORIGIN;
    private int adjustmentIndex;
    private long resets;

    /** Creates the estimator; {@code random} picks a direction when two nodes have the same coordinate. */
    public Vivaldi(RandomGenerator random) {
        this.random = random;
    }

    /** Returns this node's coordinate. */
    public Coordinate coordinate() {
        return coordinate;
    }

    /** Returns how often the arithmetic overflowed, so that the coordinate returned to the origin. */
    public long resets() {
        return resets;
    }

    /** Discards the RTT samples for {@code node}. */
    public void remove(String node) {
        latencies.remove(node);
    }

    /**
     * Updates the coordinate with one measurement.
     *
     * @param other the coordinate that {@code node} sent
     * @param rttNanos the round trip, nanoseconds
     * @return false, without a change, if {@code other} is not valid or the round trip is not in 0 to 10 s
     */
    public boolean update(String node, Coordinate other, long rttNanos) {
        if (!isValidSample(other, rttNanos)) return false;
        return update(latencies.computeIfAbsent(node, key -> new LatencyFilter()), other, rttNanos);
    }

    /** Updates the coordinate, for callers that keep the other node's latency filter themselves. */
    boolean update(LatencyFilter filter, Coordinate other, long rttNanos) {
        if (!isValidSample(other, rttNanos)) return false;
        double rtt = filter.add(seconds(rttNanos));
        move(other, rtt);
        adjust(other, rtt);
        // Applies gravity toward the origin. Serf adds the heights in this order, and floating-point sums depend on the
        // order.
        double distance = seconds(ORIGIN.distanceNanos(coordinate));
        applyForce(-(distance / GRAVITY_RHO) * (distance / GRAVITY_RHO), ORIGIN, coordinate.error());
        if (!coordinate.isValid()) {
            coordinate = ORIGIN;
            resets++;
        }
        return true;
    }

    private static boolean isValidSample(Coordinate other, long rttNanos) {
        return other.isValid() && rttNanos >= 0 && rttNanos <= MAX_RTT_NANOS;
    }

    /** Converts to seconds with the same rounding as Serf. */
    private static double seconds(long nanos) {
        return nanos / 1_000_000_000L + nanos % 1_000_000_000L / 1e9;
    }

    private void move(Coordinate other, double rtt) {
        double clampedRtt = Math.max(rtt, EPSILON);
        double distance = seconds(coordinate.distanceNanos(other));
        double relativeError = Math.abs(distance - clampedRtt) / clampedRtt;
        double weight = coordinate.error() / Math.max(coordinate.error() + other.error(), EPSILON);
        double error = Math.min(
                ERROR_MAX, ERROR_GAIN * weight * relativeError + coordinate.error() * (1 - ERROR_GAIN * weight));
        applyForce(POSITION_GAIN * weight * (clampedRtt - distance), other, error);
    }

    private void adjust(Coordinate other, double rtt) {
        adjustments[adjustmentIndex] = rtt - (magnitude(vectorFrom(other)) + coordinate.height() + other.height());
        adjustmentIndex = (adjustmentIndex + 1) % ADJUSTMENT_WINDOW;
        double sum = 0;
        for (double sample : adjustments) sum += sample;
        coordinate = new Coordinate(
                coordinate.vec(), coordinate.error(), sum / (2.0 * ADJUSTMENT_WINDOW), coordinate.height());
    }

    /** Moves this node away from the other one, to a coordinate with this error. */
    private void applyForce(double force, Coordinate other, double error) {
        double[] direction = vectorFrom(other);
        double length = magnitude(direction);
        double height = coordinate.height();
        if (length > EPSILON) height = Math.max((height + other.height()) * force / length + height, HEIGHT_MIN);
        while (length <= EPSILON) {
            for (int i = 0; i < direction.length; i++) direction[i] = random.nextDouble() - 0.5;
            length = magnitude(direction);
        }
        double[] vec = coordinate.vec();
        for (int i = 0; i < vec.length; i++) vec[i] += direction[i] * (1 / length) * force;
        coordinate = new Coordinate(vec, error, coordinate.adjustment(), height);
    }

    /** Returns the vector from the other coordinate to this node's. */
    private double[] vectorFrom(Coordinate other) {
        double[] difference = coordinate.vec();
        double[] from = other.vec();
        for (int i = 0; i < difference.length; i++) difference[i] -= from[i];
        return difference;
    }

    private static double magnitude(double[] vec) {
        double sum = 0;
        for (double axis : vec) sum += axis * axis;
        return Math.sqrt(sum);
    }
}
