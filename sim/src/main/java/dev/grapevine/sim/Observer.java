package dev.grapevine.sim;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Input;

/** Sees the events of a simulation, in order. Buffers are valid only during the call. */
public interface Observer {
    /** A machine is about to handle {@code input}. */
    default void handling(long atNanos, Host host, Input input) {}

    /** A machine requested {@code effect}, which is performed next. */
    default void performing(long atNanos, Host host, Effect effect) {}

    /** All effects of one input are performed. */
    default void handled(long atNanos, Host host) {}

    /** A datagram from {@code from} to {@code to} will not arrive. */
    default void dropped(long atNanos, Host from, Address to, int sizeBytes, DropReason reason) {}

    /** A host was started, crashed, paused, moved or the like. */
    default void hostEvent(long atNanos, Host host, String description) {}
}
