package dev.grapevine;

/** A registered listener. Closing this removes the listener. */
@FunctionalInterface
public interface Subscription extends AutoCloseable {
    /** Removes the listener. A call that is already running is not interrupted. */
    @Override
    void close();
}
