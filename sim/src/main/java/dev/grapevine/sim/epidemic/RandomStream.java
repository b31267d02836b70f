package dev.grapevine.sim.epidemic;

import dev.grapevine.sim.internal.Rng;

/**
 * A random stream keyed by (seed, run, round, block, purpose) rather than by thread, so results do not depend on
 * scheduling. Uses SplitMix64 (Steele, Lea, Flood, OOPSLA 2014) with a separate increment per stream, and {@link
 * StrictMath} for floating point, so all JVMs agree bit for bit.
 */
final class RandomStream {
    private static final double UNIT = 0x1.0p-53;

    private final long gamma;
    private long state;

    private RandomStream(long state, long gamma) {
        this.state = state;
        this.gamma = gamma;
    }

    static RandomStream of(long seed, long run, long round, long block, long purpose) {
        long key = mix(seed + 0x9e3779b97f4a7c15L);
        key = mix(key ^ (run + 0x632be59bd9b4e019L));
        key = mix(key ^ (round + 0xd1b54a32d192ed03L));
        key = mix(key ^ (block + 0x8cb92ba72f3d8dd7L));
        key = mix(key ^ (purpose + 0xaef17502108ef2d9L));
        long gamma = mix(key + 0x9e3779b97f4a7c15L) | 1;
        // An increment with few bit transitions mixes badly; this is SplitMix's standard fix.
        if (Long.bitCount(gamma ^ (gamma >>> 1)) < 24) gamma ^= 0xaaaaaaaaaaaaaaaaL;
        return new RandomStream(key, gamma);
    }

    static long mix(long z) {
        z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
        z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
        return z ^ (z >>> 31);
    }

    long nextLong() {
        return mix(state += gamma);
    }

    /** Returns a uniform integer in {@code [0, bound)}. The bias of at most {@code bound/2^64} is negligible. */
    int nextInt(int bound) {
        return (int) Math.unsignedMultiplyHigh(nextLong(), bound);
    }

    /** Picks one of the {@code nodes - 1} other nodes uniformly. */
    int peerOf(int self, int nodes) {
        int peer = nextInt(nodes - 1);
        return peer >= self ? peer + 1 : peer;
    }

    /** Returns a uniform value in {@code (0, 1)}. */
    double nextDouble() {
        return ((nextLong() >>> 11) + 0.5) * UNIT;
    }

    /** Returns 1 with the probability encoded by {@link #threshold}, otherwise 0. */
    long bernoulli(long threshold) {
        return (((nextLong() >>> 11) - threshold) >>> 63);
    }

    static long threshold(double probability) {
        return (long) (probability * 0x1.0p53);
    }

    /** Samples a gamma variate with {@code shape >= 1} and scale 1 (Marsaglia and Tsang, 2000). */
    double gamma(double shape) {
        double d = shape - 1.0 / 3;
        double c = 1 / StrictMath.sqrt(9 * d);
        while (true) {
            double x = Rng.gaussian(this::nextDouble);
            double v = 1 + c * x;
            if (v <= 0) continue;
            v = v * v * v;
            if (StrictMath.log(nextDouble()) < 0.5 * x * x + d - d * v + d * StrictMath.log(v)) return d * v;
        }
    }

    /** Samples the {@code rank}-th smallest of {@code count} uniform values, {@code 1 <= rank <= count}. */
    double orderStatistic(long rank, long count) {
        double low = gamma(rank);
        return low / (low + gamma(count - rank + 1));
    }

    /**
     * Samples a Poisson variate: by multiplying uniforms for a small mean, after reducing a large one with gamma
     * variates (Ahrens and Dieter 1974).
     */
    long poisson(double mean) {
        long count = 0;
        while (mean > 64) {
            long m = (long) (mean * 0.875);
            double position = gamma(m);
            if (position > mean) return count + binomial(m - 1, mean / position);
            count += m;
            mean -= position;
        }
        double limit = StrictMath.exp(-mean);
        for (double product = nextDouble(); product > limit; product *= nextDouble()) count++;
        return count;
    }

    /** Samples a binomial variate: by inversion for a small mean, otherwise by transformed rejection (Hörmann 1993). */
    long binomial(long trials, double probability) {
        if (trials <= 0 || probability <= 0) return 0;
        if (probability >= 1) return trials;
        if (probability > 0.5) return trials - binomial(trials, 1 - probability);
        return trials * probability < 10 ? byGaps(trials, probability) : byRejection(trials, probability);
    }

    /** Counts successes by skipping the geometrically distributed gaps between them. */
    private long byGaps(long trials, double probability) {
        double scale = 1 / StrictMath.log1p(-probability);
        long successes = 0;
        double position = 0;
        while (true) {
            position += StrictMath.floor(StrictMath.log(nextDouble()) * scale) + 1;
            if (position > trials) return successes;
            successes++;
        }
    }

    private long byRejection(long trials, double probability) {
        double sd = StrictMath.sqrt(trials * probability * (1 - probability));
        double b = 1.15 + 2.53 * sd;
        double a = -0.0873 + 0.0248 * b + 0.01 * probability;
        double center = trials * probability + 0.5;
        double steepness = 0.92 - 4.2 / b;
        double alpha = (2.83 + 5.1 / b) * sd;
        long mode = (long) ((trials + 1) * probability);
        double odds = StrictMath.log(probability / (1 - probability));
        double atMode = logFactorial(mode) + logFactorial(trials - mode);
        while (true) {
            double u = nextDouble() - 0.5;
            double v = nextDouble();
            double us = 0.5 - StrictMath.abs(u);
            double position = StrictMath.floor((2 * a / us + b) * u + center);
            if (position < 0 || position > trials) continue;
            long k = (long) position;
            if (us >= 0.07 && v <= steepness) return k;
            double bound = StrictMath.log(v * alpha / (a / (us * us) + b));
            if (bound <= atMode - logFactorial(k) - logFactorial(trials - k) + (k - mode) * odds) return k;
        }
    }

    /** Returns ln k!, summed exactly below ten and by Stirling's series above. */
    static double logFactorial(long k) {
        if (k < 10) {
            double sum = 0;
            for (int i = 2; i <= k; i++) sum += StrictMath.log(i);
            return sum;
        }
        double x = k + 1.0;
        double inverse = 1 / x;
        double square = inverse * inverse;
        return (x - 0.5) * StrictMath.log(x)
                - x
                + 0.91893853320467274178
                + inverse * (1.0 / 12 - square * (1.0 / 360 - square * (1.0 / 1260 - square / 1680)));
    }
}
