package dev.grapevine.coordinates;

import java.util.Arrays;

/**
 * A position in Vivaldi's network space. The distance between two coordinates estimates the round trip between two
 * nodes. All numbers are in seconds. Source: Dabek et al., SIGCOMM 2004; hashicorp/serf, coordinate/coordinate.go.
 *
 * @param vec the Euclidean part; copied on the way in and out
 * @param error estimated error of the coordinate, from {@code 0} (exact) to {@code 1.5} (unknown)
 * @param adjustment a correction from recent measurements, may be negative
 * @param height the distance from the core network, {@code > 0}
 */
public record Coordinate(double[] vec, double error, double adjustment, double height) {
    /** Number of axes of the Euclidean part. */
    public static final int DIMENSIONS = 8;

    public Coordinate {
        vec = vec.clone();
    }

    @Override
    public double[] vec() {
        return vec.clone();
    }

    /** Returns whether it has {@link #DIMENSIONS} axes and only finite numbers. */
    public boolean isValid() {
        if (vec.length != DIMENSIONS) return false;
        double sum = error + adjustment + height;
        for (double axis : vec) sum += Math.abs(axis);
        return Double.isFinite(sum);
    }

    /** Returns the estimated round trip, nanoseconds, {@code >= 0}. */
    public long distanceNanos(Coordinate other) {
        double squares = 0;
        for (int i = 0; i < vec.length; i++) squares += (vec[i] - other.vec[i]) * (vec[i] - other.vec[i]);
        double raw = Math.sqrt(squares) + height + other.height;
        double adjusted = raw + adjustment + other.adjustment;
        return (long) ((adjusted > 0 ? adjusted : raw) * 1e9);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Coordinate that
                && Arrays.equals(vec, that.vec)
                && Double.compare(error, that.error) == 0
                && Double.compare(adjustment, that.adjustment) == 0
                && Double.compare(height, that.height) == 0;
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(vec) + Double.hashCode(error + 31 * adjustment + 961 * height);
    }

    @Override
    public String toString() {
        return "Coordinate[" + Arrays.toString(vec) + " error " + error + " adjustment " + adjustment + " height "
                + height + "]";
    }
}
