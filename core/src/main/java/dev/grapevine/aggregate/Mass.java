package dev.grapevine.aggregate;

/**
 * A node's part of the totals during averaging. The sum over all nodes and messages in flight is invariant, while each
 * node's part converges to the mean. So the ratio of two components equals the ratio of their totals: {@code
 * sum/weight} is the sum of all values, because the total weight is 1.
 *
 * @param sum of values
 * @param count of nodes with a value
 * @param nodes that take part
 * @param weight initially 1 for the leader and 0 for all others
 * @param histogram of values
 */
public record Mass(double sum, double count, double nodes, double weight, Histogram histogram) {
    static final Mass NO_VALUE = new Mass(0, 0, 1, 0, Histogram.EMPTY);

    /** Returns the mass that one value contributes. */
    static Mass of(double value) {
        return new Mass(value, 1, 0, 0, Histogram.of(value));
    }

    Mass withWeight(double weight) {
        return new Mass(sum, count, nodes, weight, histogram);
    }

    /** Returns this plus {@code scale} times the other. */
    Mass plus(Mass other, double scale) {
        return new Mass(
                sum + scale * other.sum,
                count + scale * other.count,
                nodes + scale * other.nodes,
                weight + scale * other.weight,
                histogram.plus(other.histogram, scale));
    }

    /** Returns the flow from the holder of {@code other} to the holder of this that makes both equal: half the difference. */
    Mass flowFrom(Mass other) {
        Mass difference = other.plus(this, -1);
        return new Mass(
                difference.sum / 2,
                difference.count / 2,
                difference.nodes / 2,
                difference.weight / 2,
                difference.histogram.half());
    }
}
