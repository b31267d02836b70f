package dev.grapevine.core;

import java.util.List;

/**
 * Statistics over all nodes' values, as estimated by one node. At the end of an epoch of 30 cycles without a crash, the
 * error is below one millionth.
 *
 * @param epoch the epoch of this result; 0 if there was none
 * @param cycles how long the nodes averaged, in this node's cycles
 * @param nodes number of nodes that took part
 * @param count number of nodes with a value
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
        // Shares are estimates, but the median of ten values must be the fifth on every node.
        private static final double ROUNDING = 1e-4;

        /**
         * The values within 2 % of {@code value}.
         *
         * @param weight of all nodes with such a value, up to a common factor
         */
        public record Bucket(double value, double weight) {}

        public Distribution {
            buckets = List.copyOf(buckets);
        }

        /**
         * The value below which that share of all values lies, within 2 %.
         *
         * @param q {@code 0..1}: 0.5 for the median
         * @return NaN if there are no values
         */
        public double quantile(double q) {
            if (!(q >= 0 && q <= 1)) throw new IllegalArgumentException("a share is in 0..1, not " + q);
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
