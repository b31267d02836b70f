package dev.grapevine.examples.spring.shared;

/**
 * A setting that the storefront changes and the order service applies.
 *
 * @param percent {@code 0..100}
 */
public record Discount(int percent) {
    /** @throws IllegalArgumentException if it is outside its range */
    public Discount {
        if (percent < 0 || percent > 100) throw new IllegalArgumentException("percent must be in 0..100: " + percent);
    }

    /** Returns the reduced price. */
    public long applyTo(long cents) {
        return cents * (100 - percent) / 100;
    }
}
