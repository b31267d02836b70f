package dev.grapevine.core;

import java.util.List;

/**
 * Cluster-wide statistics as estimated by one node. After an epoch of 30 cycles in which no node has crashed, left,
 * paused or been cut off, the relative error is below one millionth among 100 nodes, and a few millionths among 1,000.
 *
 * @param epoch the epoch of this result; 0 if there was none
 * @param cycles averaging cycles that this node ran
 * @param nodes number of participating nodes
 * @param count number of nodes that contributed a value
 * @param sum of the values
 * @param mean of the values; NaN if there are none, like min and max
 * @param min of the values
 * @param max of the values
 */
public record AggregateResult(
        String name,
        long epoch,
        int cycles,
        double nodes,
        double count,
        double sum,
        double mean,
        double min,
        double max,
        Distribution distribution) {
    /**
     * The distribution of the values.
     *
     * @param buckets by ascending value
     */
    public record Distribution(List<Bucket> buckets) {
        // Tolerance for estimated weights, so that every node picks the fifth of ten values as the median.
        private static final double ROUNDING = 1e-4;

        /**
         * The values within 2 % of {@code value}.
         *
         * @param weight proportional to the number of nodes with such a value
         */
        public record Bucket(double value, double weight) {}

        public Distribution {
            buckets = List.copyOf(buckets);
        }

        /**
         * Returns the q-quantile, with a relative error of at most 2 %. Only if more than 512 nodes have values that span
         * more than eight powers of ten, counting each sign separately, can the lowest quantiles be too high.
         *
         * @param q {@code 0..1}: 0.5 for the median
         * @return NaN if there are no values
         */
        public double quantile(double q) {
            if (!(q >= 0 && q <= 1)) throw new IllegalArgumentException("quantile must be in 0..1: " + q);
            double total = 0;
            for (Bucket bucket : buckets) total += bucket.weight();
            double below = 0;
            for (Bucket bucket : buckets) {
                below += bucket.weight();
                if (below >= (q - ROUNDING) * total) return bucket.value();
            }
            return buckets.isEmpty() ? Double.NaN : buckets.getLast().value();
        }
    }
}
