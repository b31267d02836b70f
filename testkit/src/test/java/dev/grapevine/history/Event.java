package dev.grapevine.history;

import java.util.Locale;

/** Something that an instance observed, or that the nemesis did, in which case there may be no instance. */
record Event<T>(double at, Instance instance, T fact) {
    @Override
    public String toString() {
        String text = String.valueOf(fact);
        return String.format(
                Locale.ROOT,
                "%10.4f %-12s %s",
                at,
                instance == null ? "" : instance,
                text.length() > 400 ? text.substring(0, 400) + "..." : text);
    }
}
