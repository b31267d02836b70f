package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import java.io.IOException;
import java.util.function.Supplier;

/** Where nodes run: on real sockets by default, or in a simulation. */
@FunctionalInterface
public interface World {
    /**
     * Reserves an address for one machine.
     *
     * @param name of the machine
     * @param bind the requested address
     * @throws IOException if the address cannot be bound
     */
    Place place(String name, Address bind) throws IOException;

    /** Runs a task; nodes that it starts on this thread run in this environment. */
    default <T> T start(Supplier<T> task) {
        World before = SocketWorld.HERE.get();
        SocketWorld.HERE.set(this);
        try {
            return task.get();
        } finally {
            SocketWorld.HERE.set(before);
        }
    }

    /** Returns the environment for nodes started on the current thread. */
    static World current() {
        return SocketWorld.HERE.get();
    }
}
