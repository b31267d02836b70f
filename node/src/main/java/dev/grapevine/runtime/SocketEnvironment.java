package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.core.Machine;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.transport.TransportMode;
import java.io.IOException;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The real network, with hooks for tests, demos and benchmarks. Immutable.
 *
 * @param loop runs the nodes and is closed by the caller; null for the process-wide pool
 * @param filter drops UDP packets
 * @param randomSeed for the nodes' random generators; null for a secure random seed
 * @param settings overrides a node's settings before it is created
 * @param machine wraps a node's machine before it runs
 */
public record SocketEnvironment(
        @Nullable EventLoop loop,
        DatagramFilter filter,
        @Nullable Long randomSeed,
        UnaryOperator<NodeSettings> settings,
        UnaryOperator<Machine> machine)
        implements Environment {
    static final Environment DEFAULT =
            new SocketEnvironment(null, DatagramFilter.NONE, null, UnaryOperator.identity(), UnaryOperator.identity());

    // Without an initial value, which would tie this class loader to a container's thread.
    static final ThreadLocal<@Nullable Environment> CURRENT = new ThreadLocal<>();

    /** Returns an environment whose nodes all run on this event loop. */
    public static SocketEnvironment on(EventLoop loop) {
        return new SocketEnvironment(
                loop, DatagramFilter.NONE, null, UnaryOperator.identity(), UnaryOperator.identity());
    }

    /** Returns a copy with a packet filter. */
    public SocketEnvironment withFilter(DatagramFilter filter) {
        return new SocketEnvironment(loop, filter, randomSeed, settings, machine);
    }

    /** Returns a copy with a fixed random seed. */
    public SocketEnvironment withRandomSeed(long seed) {
        return new SocketEnvironment(loop, filter, seed, settings, machine);
    }

    /** Returns a copy that overrides settings which the builder does not expose. */
    public SocketEnvironment withSettings(UnaryOperator<NodeSettings> settings) {
        return new SocketEnvironment(loop, filter, randomSeed, settings, machine);
    }

    /** Returns a copy that wraps each machine, to watch or change its inputs and effects. */
    public SocketEnvironment withMachine(UnaryOperator<Machine> machine) {
        return new SocketEnvironment(loop, filter, randomSeed, settings, machine);
    }

    @Override
    public SocketBinding bind(String name, Address bind, TransportMode mode) throws IOException {
        return new SocketBinding(this, bind, mode);
    }
}
