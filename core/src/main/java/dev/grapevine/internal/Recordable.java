package dev.grapevine.internal;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** An immutable value that is not a record but can be written to a recording, as the list of its components. */
public interface Recordable {
    /**
     * Returns all components that {@code equals} compares, in a fixed order: numbers, strings, byte arrays, records,
     * lists of these, and other {@link Recordable} values.
     */
    List<? extends @Nullable Object> components();
}
