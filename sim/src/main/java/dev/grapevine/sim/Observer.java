package dev.grapevine.sim;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Input;

/** Receives the events of a simulation, in order. Buffers are valid only during the call. */
public interface Observer {
    /** Called before a machine handles {@code input}. */
    default void handling(long atNanos, Host host, Input input) {}

    /** Called before {@code effect} is performed. */
    default void performing(long atNanos, Host host, Effect effect) {}

    /** Called after all effects of an input have been performed. */
    default void handled(long atNanos, Host host) {}

    /** Called when a datagram from {@code from} to {@code to} is dropped. */
    default void dropped(long atNanos, Host from, Address to, int sizeBytes, DropReason reason) {}

    /** Called when a host starts, crashes, pauses, changes its address, or is hit by another fault. */
    default void hostEvent(long atNanos, Host host, String description) {}
}
