package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.transport.TransportMode;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Where nodes run: on real sockets by default, or in a simulation. */
@FunctionalInterface
public interface Environment {
    /**
     * Reserves an address for one machine.
     *
     * @param name of the machine
     * @param address the requested address
     * @param mode the protocols to open sockets for
     * @throws IOException if the address cannot be bound
     */
    Binding bind(String name, Address address, TransportMode mode) throws IOException;

    /**
     * Returns what a simulation gives the node that is starting in place of a part of the system, such as its {@link
     * SimulatedCertificates}; null if the node uses the real one.
     */
    default <T> @Nullable T standIn(Class<T> type) {
        return null;
    }

    /** Runs a task; nodes that it starts on this thread run in this environment. */
    default <T> T start(Supplier<T> task) {
        Environment before = SocketEnvironment.CURRENT.get();
        SocketEnvironment.CURRENT.set(this);
        try {
            return task.get();
        } finally {
            SocketEnvironment.CURRENT.set(before);
        }
    }

    /** Returns the environment for nodes started on the current thread. */
    static Environment current() {
        return Objects.requireNonNullElse(SocketEnvironment.CURRENT.get(), SocketEnvironment.DEFAULT);
    }
}
