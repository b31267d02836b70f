package dev.grapevine.sim.internal;

import java.util.function.DoubleSupplier;
import java.util.random.RandomGenerator;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.random.RandomGeneratorFactory;

/**
 * Reproducible random numbers. All sampling uses {@link StrictMath} or exact arithmetic: the intrinsics behind {@code
 * Math.log} and {@code Math.exp} may differ in the last bit between JVMs, which is enough to change a run.
 */
public final class Rng {
    private static final RandomGeneratorFactory<SplittableGenerator> FACTORY =
            RandomGeneratorFactory.of("L64X128MixRandom");

    private Rng() {}

    /** Returns a generator that yields the same sequence for the same seed on every platform. */
    public static SplittableGenerator generator(long seed) {
        return FACTORY.create(seed);
    }

    /** Samples the standard normal distribution (Marsaglia's polar method). */
    public static double gaussian(DoubleSupplier uniform) {
        while (true) {
            double x = 2 * uniform.getAsDouble() - 1;
            double y = 2 * uniform.getAsDouble() - 1;
            double square = x * x + y * y;
            if (square > 0 && square < 1) return x * StrictMath.sqrt(-2 * StrictMath.log(square) / square);
        }
    }

    /** Samples the exponential distribution with mean 1. */
    public static double exponential(RandomGenerator random) {
        return -StrictMath.log(1 - random.nextDouble());
    }

    /** Returns true with the given probability. Consumes no random number if the probability is 0 or 1. */
    public static boolean bernoulli(double probability, RandomGenerator random) {
        return probability > 0 && (probability >= 1 || random.nextDouble() < probability);
    }
}
