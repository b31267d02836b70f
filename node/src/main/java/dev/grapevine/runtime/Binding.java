package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.core.Machine;
import dev.grapevine.stack.NodeSettings;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;

/**
 * An address reserved for one machine. Provides the clock and randomness needed to create the machine, and then runs
 * it.
 */
public interface Binding extends AutoCloseable {
    /** Returns the bound address. */
    Address address();

    /** Returns all bound addresses, starting with {@link #address}: a simulated host may have one of each family. */
    default List<Address> addresses() {
        return List.of(address());
    }

    /** Returns whether time, network and listeners are simulated. */
    boolean isSimulated();

    /** Returns the heap size that memory limits follow. It is fixed in a simulation, so that runs are reproducible. */
    long heapBytes();

    /** Returns the wall clock in epoch milliseconds. */
    long epochMillis();

    /** Returns 256 cryptographically random bits; in a simulation they derive from its seed. */
    byte[] entropy();

    /** Returns the seed for the machine's random generator. */
    long randomSeed();

    /** Applies this environment's overrides to the requested settings. */
    NodeSettings adjusted(NodeSettings settings);

    /**
     * Returns the instance of {@code type} shared by all machines in this environment.
     *
     * @param factory creates it on first use; only machines may use the instance
     */
    <T> T shared(Class<T> type, Supplier<? extends T> factory);

    /**
     * Starts the machine; its time zero is now.
     *
     * @param observer receives the machine's events; the driver queues none
     */
    Driver run(Machine machine, DriverSettings settings, MachineObserver observer);

    /** Releases the address, unless a machine was started on it. */
    @Override
    void close() throws IOException;
}
