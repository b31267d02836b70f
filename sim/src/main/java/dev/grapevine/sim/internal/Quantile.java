package dev.grapevine.sim.internal;

/** Nearest-rank quantiles: the smallest value that at least a given fraction of all values does not exceed. */
public final class Quantile {
    private Quantile() {}

    /**
     * Returns the index of a quantile in a sorted array.
     *
     * @param size the number of values, at least 1
     * @param fraction 0 to 1
     */
    public static int index(int size, double fraction) {
        return Math.clamp((long) Math.ceil(fraction * size) - 1, 0, size - 1);
    }
}
