package dev.grapevine.sim;

import dev.grapevine.sim.internal.Rng;
import java.util.random.RandomGenerator;

/** A model of the one-way latency between two hosts, excluding jitter, reordering and queueing. */
public sealed interface Latency {
    /**
     * Samples the latency between the hosts with the given indexes.
     *
     * @return nanoseconds, {@code >= 0}
     */
    long sampleNanos(int from, int to, RandomGenerator random);

    /** A fixed latency. */
    record Constant(long nanos) implements Latency {
        public Constant {
            if (nanos < 0) throw new IllegalArgumentException("latency must not be negative: " + nanos + " ns");
        }

        @Override
        public long sampleNanos(int from, int to, RandomGenerator random) {
            return nanos;
        }
    }

    /** Uniformly distributed between {@code minNanos} and {@code maxNanos}, inclusive. */
    record Uniform(long minNanos, long maxNanos) implements Latency {
        public Uniform {
            if (minNanos < 0 || maxNanos < minNanos)
                throw new IllegalArgumentException("invalid latency range: " + minNanos + ".." + maxNanos + " ns");
        }

        @Override
        public long sampleNanos(int from, int to, RandomGenerator random) {
            return minNanos == maxNanos ? minNanos : random.nextLong(minNanos, maxNanos + 1);
        }
    }

    /**
     * Log-normally distributed, the usual long-tailed shape of round-trip times.
     *
     * @param medianNanos nanoseconds, {@code > 0}
     * @param sigma standard deviation of the logarithm, {@code 0..3}; 0.1 is a quiet network, 0.5 a busy one
     */
    record LogNormal(long medianNanos, double sigma) implements Latency {
        public LogNormal {
            if (medianNanos <= 0) throw new IllegalArgumentException("medianNanos must be positive: " + medianNanos);
            if (!(sigma >= 0 && sigma <= 3)) throw new IllegalArgumentException("sigma must be in 0..3: " + sigma);
        }

        @Override
        public long sampleNanos(int from, int to, RandomGenerator random) {
            return (long) (medianNanos * StrictMath.exp(sigma * Rng.gaussian(random::nextDouble)));
        }
    }

    /**
     * Fixed times between groups of hosts (regions, racks); host {@code i} is in group {@code i % rows}.
     *
     * @param nanos {@code nanos[a][b]} is the time from group a to group b
     */
    record Matrix(long[][] nanos) implements Latency {
        public Matrix {
            if (nanos.length == 0) throw new IllegalArgumentException("a latency matrix must not be empty");
            for (long[] row : nanos) {
                if (row.length != nanos.length) throw new IllegalArgumentException("a latency matrix must be square");
                for (long entry : row)
                    if (entry < 0) throw new IllegalArgumentException("latency must not be negative: " + entry + " ns");
            }
        }

        @Override
        public long sampleNanos(int from, int to, RandomGenerator random) {
            return nanos[from % nanos.length][to % nanos.length];
        }
    }

    /**
     * Places hosts at random in a square; latency is a base plus a term proportional to the distance. A position
     * depends only on the host's index and the seed, so adding hosts does not move existing ones.
     *
     * @param baseNanos the latency at zero distance, {@code >= 0}
     * @param sideNanos the latency along one side of the square, {@code >= 0}
     * @param seed determines the positions
     */
    record Distance(long baseNanos, long sideNanos, long seed) implements Latency {
        public Distance {
            if (baseNanos < 0 || sideNanos < 0)
                throw new IllegalArgumentException(
                        "baseNanos and sideNanos must not be negative: " + baseNanos + ", " + sideNanos);
        }

        @Override
        public long sampleNanos(int from, int to, RandomGenerator random) {
            double x = coordinate(from, 1) - coordinate(to, 1);
            double y = coordinate(from, 2) - coordinate(to, 2);
            return baseNanos + (long) (sideNanos * StrictMath.sqrt(x * x + y * y));
        }

        /** Returns a coordinate in {@code [0, 1)}. */
        private double coordinate(int host, int axis) {
            return (TraceHash.mix(seed, host * 4L + axis) >>> 11) * 0x1p-53;
        }
    }
}
