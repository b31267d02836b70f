package dev.grapevine.runtime;

import dev.grapevine.core.Command;
import dev.grapevine.core.Event;

/** Observes a running machine on its event loop. Implementations must not block or call the driver. */
public interface MachineObserver {
    /** Accepts every event and reports no changes. */
    MachineObserver NONE = new MachineObserver() {};

    /** Returns whether the event should be queued for the listener. */
    default boolean wants(Event event) {
        return true;
    }

    /** Called before a command's caller learns of its success; the machine may be read here. */
    default void beforeCompletion() {}

    /**
     * Called when a command that somebody waits for has ended.
     *
     * @param outcome its result or exception
     * @param startNanos the machine's time when it began
     */
    default void onOutcome(Command command, Object outcome, long startNanos) {}

    /**
     * Called after an input and its effects; the machine may be read here.
     *
     * @return whether something changed that the application may be waiting for
     */
    default boolean afterInput() {
        return false;
    }
}
