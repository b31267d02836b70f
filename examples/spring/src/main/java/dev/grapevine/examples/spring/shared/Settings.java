package dev.grapevine.examples.spring.shared;

import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.jackson.JacksonCodec;

/** The shop's settings. Every instance of both services has a replica, so reading is local. */
public final class Settings {
    private final LwwMap<Discount> discounts;

    /** @param node created by the starter from the properties in {@code application.yaml} */
    public Settings(Grapevine node) {
        discounts = node.state().lwwMap("discounts", JacksonCodec.of(Discount.class));
    }

    /** Returns the current discount. */
    public Discount discount() {
        return discounts.get("all").orElse(new Discount(0));
    }

    /** Changes the discount for all instances. */
    public void setDiscount(Discount discount) {
        discounts.put("all", discount).join();
    }
}
