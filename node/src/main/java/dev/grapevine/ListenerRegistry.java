package dev.grapevine;

import dev.grapevine.core.Event;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** The listeners of a node. Each receives every event, even if another one throws. */
final class ListenerRegistry {
    private final CopyOnWriteArrayList<Consumer<? super Event>> listeners = new CopyOnWriteArrayList<>();

    Subscription add(Consumer<? super Event> listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    boolean isEmpty() {
        return listeners.isEmpty();
    }

    /** Calls every listener, then rethrows the first exception for the driver to log. */
    @SuppressWarnings("ReferenceEquality") // addSuppressed rejects the exception itself
    void publish(Event event) {
        Throwable first = null;
        for (Consumer<? super Event> listener : listeners) {
            try {
                listener.accept(event);
            } catch (Throwable e) {
                if (first == null) first = e;
                else if (e != first) first.addSuppressed(e); // the JVM may reuse a preallocated exception
            }
        }
        if (first instanceof Error error) throw error;
        if (first instanceof RuntimeException exception) throw exception;
        if (first != null) throw new IllegalStateException(first); // a checked exception from another JVM language
    }
}
