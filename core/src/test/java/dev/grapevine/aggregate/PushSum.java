package dev.grapevine.aggregate;

/**
 * Push-sum (Kempe, Dobra, Gehrke, FOCS 2003), as a baseline: a node keeps half of its mass and sends the other half to
 * a random peer. Its estimate of the mean is {@code sum / weight}. A lost message loses its mass. {@link Aggregator}'s
 * exchanges are acknowledged, so they conserve mass and converge faster.
 */
public final class PushSum {
    private double sum;
    private double weight = 1;

    /** Creates a node with {@code value}. */
    public PushSum(double value) {
        this.sum = value;
    }

    /**
     * Half of a node's mass.
     *
     * @param sum its share of the sum of all values
     * @param weight its share of the number of nodes
     */
    public record Half(double sum, double weight) {}

    /** Removes half of the mass, to be sent to a peer. */
    public Half split() {
        sum /= 2;
        weight /= 2;
        return new Half(sum, weight);
    }

    /** Adds the half that a peer sent. */
    public void add(Half half) {
        sum += half.sum();
        weight += half.weight();
    }

    /** Returns this node's estimate of the mean. */
    public double estimate() {
        return sum / weight;
    }
}
