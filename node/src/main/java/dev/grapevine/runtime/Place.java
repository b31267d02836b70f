package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.Machine;
import dev.grapevine.stack.NodeSettings;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A reserved place for one machine. It provides what is needed to create the machine, and then runs it. */
public interface Place extends AutoCloseable {
    /** The address at which the machine will listen. */
    Address address();

    /** Whether time, network and listeners are simulated. */
    boolean isSimulated();

    /** The wall clock, milliseconds since 1970. */
    long epochMillis();

    /** 64 random bits that nobody can guess; in a simulation, the next ones from its seed. */
    long entropy();

    /** The seed of the machine's random generator. */
    long randomSeed();

    /** The settings to use here instead of the requested ones. */
    NodeSettings adjusted(NodeSettings settings);

    /**
     * An object that all machines here share, for example a pool.
     *
     * @param maker creates it for the first caller; only machines use the object
     */
    <T> T shared(Class<T> type, Supplier<? extends T> maker);

    /**
     * Runs the machine. Its time starts now.
     *
     * @param listener receives every event that {@code tap} accepts, in order and one at a time, after {@link
     *     Driver#open}; may block and may call the driver
     */
    Driver run(Machine machine, HostSettings settings, Consumer<? super Event> listener, Tap tap);

    /** Frees the address, unless a machine runs here. */
    @Override
    void close() throws IOException;
}
