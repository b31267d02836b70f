package dev.grapevine.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An immutable value that is not a record. It lists its components, so that a recording can keep different values
 * apart.
 */
public interface Recordable {
    /**
     * All components that equality compares, in a fixed order: numbers, texts, bytes, records, lists of these, and
     * other {@link Recordable} values.
     */
    List<? extends @Nullable Object> components();
}
