package dev.grapevine;

import java.util.Collection;
import java.util.List;

/**
 * A wait for the cluster timed out or was interrupted. The message describes the state at that time. What was waited
 * for is not undone and may still happen.
 */
public final class ClusterTimeoutException extends GrapevineException {
    private static final long serialVersionUID = 2;
    private static final int MAX_NAMES_IN_MESSAGE = 20;
    private static final String MISSING = "; missing: ";

    private final String[] missing;

    /** Appends the names in {@code missing}, if any, to a {@code message} that lists none. */
    public ClusterTimeoutException(String message, Collection<String> missing) {
        super(
                message.contains(MISSING)
                        ? message
                        : message
                                + describe(missing.stream().distinct().sorted().toList()));
        this.missing = missing.stream().distinct().sorted().toArray(String[]::new);
    }

    /**
     * The names of the members that the wait lacked, sorted. Empty if they cannot be named, as in a wait for members
     * that have never joined.
     */
    public List<String> missing() {
        return List.of(missing);
    }

    /** Returns true: another wait may succeed. */
    @Override
    public boolean isRetryable() {
        return true;
    }

    private static String describe(List<String> names) {
        if (names.isEmpty()) return "";
        int shown = Math.min(names.size(), MAX_NAMES_IN_MESSAGE);
        return MISSING
                + String.join(", ", names.subList(0, shown))
                + (shown < names.size() ? " and " + (names.size() - shown) + " more" : "");
    }
}
