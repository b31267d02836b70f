package dev.grapevine.runtime;

import java.util.List;
import java.util.function.Consumer;

/** Calls listeners that share a thread. */
public final class ListenerCalls {
    private ListenerCalls() {}

    /** Passes an event to each listener in turn. What one throws is logged, and does not affect the others. */
    public static <E> void deliver(E event, List<? extends Consumer<? super E>> listeners) {
        for (Consumer<? super E> listener : listeners) {
            try {
                listener.accept(event);
            } catch (Throwable e) {
                RuntimeLog.LOG.error("uncaught exception in a listener", e);
            }
        }
    }
}
