package dev.grapevine.examples.spring.shared;

import org.jspecify.annotations.Nullable;

/**
 * An order of one product.
 *
 * @param cents the price after the discount
 * @param takenBy the instance that took it
 * @param shippedBy the instance that shipped it; null until then
 */
public record Order(
        String id,
        String product,
        long cents,
        String takenBy,
        @Nullable String shippedBy) {
    /** The topic on which shipped orders are announced. */
    public static final String SHIPMENTS = "shipments";
}
