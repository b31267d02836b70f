package dev.grapevine.aggregate;

import dev.grapevine.core.AggregateResult;
import dev.grapevine.wire.Fields;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;

/**
 * A histogram with logarithmic buckets (DDSketch: Masson, Rim, Lee, VLDB 2019), so that a quantile has a relative error
 * of at most 2 %. Nodes average histograms bucket by bucket, so the result covers all values without sampling. Above
 * {@value #MAX_BUCKETS} buckets the lowest two are merged, which makes low quantiles less accurate.
 *
 * <p>A bucket's key is 0 for magnitudes below 1e-9, and grows with the value. The arrays must not be modified.
 *
 * @param keys of the buckets, ascending
 * @param weights of the buckets; may be negative
 */
public record Histogram(int[] keys, double[] weights) {
    static final Histogram EMPTY = new Histogram(new int[0], new double[0]);
    static final int MAX_BUCKETS = 512; // each is 4 % wide, so they span more than eight powers of ten

    static final double ACCURACY = 0.02;
    private static final double GAMMA = (1 + ACCURACY) / (1 - ACCURACY);
    private static final double LOG_GAMMA = StrictMath.log(GAMMA);
    private static final double MIN_MAGNITUDE = 1e-9;
    private static final int OFFSET = 1 << 15; // above log_gamma(1e9), so that keys of positive values are positive

    static Histogram of(double value) {
        return new Histogram(new int[] {key(value)}, new double[] {1});
    }

    /** Returns the key of a value's bucket. */
    static int key(double value) {
        double magnitude = Math.abs(value);
        if (magnitude < MIN_MAGNITUDE) return 0;
        int index = OFFSET + (int) Math.ceil(StrictMath.log(magnitude) / LOG_GAMMA);
        return value > 0 ? index : -index;
    }

    /** Returns the value in the middle of a bucket. */
    static double value(int key) {
        if (key == 0) return 0;
        double magnitude = 2 * StrictMath.pow(GAMMA, Math.abs(key) - OFFSET) / (GAMMA + 1);
        return key > 0 ? magnitude : -magnitude;
    }

    /** Returns this plus {@code scale} times the other. */
    Histogram plus(Histogram other, double scale) {
        TreeMap<Integer, Double> sum = new TreeMap<>();
        for (int i = 0; i < keys.length; i++) sum.put(keys[i], weights[i]);
        for (int i = 0; i < other.keys.length; i++) {
            sum.merge(other.keys[i], scale * other.weights[i], Double::sum);
            if (sum.size() <= MAX_BUCKETS) continue;
            double lowest = sum.pollFirstEntry().getValue();
            sum.merge(sum.firstKey(), lowest, Double::sum);
        }
        return new Histogram(
                sum.keySet().stream().mapToInt(Integer::intValue).toArray(),
                sum.values().stream().mapToDouble(Double::doubleValue).toArray());
    }

    /** Halves each weight, rounded to wire precision, because both sides of an exchange must apply the same numbers. */
    Histogram half() {
        return new Histogram(
                keys, Arrays.stream(weights).map(weight -> (float) (weight / 2)).toArray());
    }

    /** Visits each bucket as a delta-encoded key and a float weight. */
    Histogram visitFields(Fields f) {
        int size = f.count(keys.length, MAX_BUCKETS, 5);
        Histogram visited = f.isReading() ? new Histogram(new int[size], new double[size]) : this;
        for (int i = 0, before = 0; i < size; before = visited.keys[i++]) {
            long key = before + f.signed(visited.keys[i] - before);
            float weight = Float.intBitsToFloat(f.i32(Float.floatToIntBits((float) visited.weights[i])));
            if (!f.isReading()) continue;
            f.check((i == 0 || key > before) && key == (int) key && Math.abs(weight) <= AggregateMessage.MAX_SHARE);
            visited.keys[i] = (int) key;
            visited.weights[i] = weight;
        }
        return visited;
    }

    /** Returns the buckets that are not empty, with values limited to {@code min} and {@code max}. */
    AggregateResult.Distribution toDistribution(double min, double max) {
        List<AggregateResult.Distribution.Bucket> buckets = new ArrayList<>();
        for (int i = 0; i < keys.length; i++)
            if (weights[i] > 0)
                buckets.add(new AggregateResult.Distribution.Bucket(
                        Math.max(min, Math.min(max, value(keys[i]))), weights[i]));
        return new AggregateResult.Distribution(buckets);
    }
}
