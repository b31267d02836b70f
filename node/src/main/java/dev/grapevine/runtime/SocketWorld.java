package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.stack.NodeSettings;
import java.io.IOException;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The sockets of this computer, with settings for tests, demonstrations and benchmarks. Each {@code with} method
 * returns another world.
 *
 * @param loop runs the nodes and is closed by the caller; null for those of this process, one per processor
 * @param filter decides which datagrams pass
 * @param randomSeed for the nodes' random generators; null for one from the system
 * @param settings changes a node's settings before the node is created
 */
public record SocketWorld(
        @Nullable Loop loop,
        DatagramFilter filter,
        @Nullable Long randomSeed,
        UnaryOperator<NodeSettings> settings) implements World {
    static final ThreadLocal<World> HERE =
            ThreadLocal.withInitial(() -> new SocketWorld(null, DatagramFilter.NONE, null, UnaryOperator.identity()));

    /** A world in which nodes share a loop. */
    public static SocketWorld on(Loop loop) {
        return new SocketWorld(loop, DatagramFilter.NONE, null, UnaryOperator.identity());
    }

    /** The same world with a lossy network. */
    public SocketWorld withFilter(DatagramFilter filter) {
        return new SocketWorld(loop, filter, randomSeed, settings);
    }

    /** The same world with repeatable random numbers. */
    public SocketWorld withRandomSeed(long seed) {
        return new SocketWorld(loop, filter, seed, settings);
    }

    /** The same world with settings that the builder does not offer. */
    public SocketWorld withSettings(UnaryOperator<NodeSettings> settings) {
        return new SocketWorld(loop, filter, randomSeed, settings);
    }

    @Override
    public SocketPlace place(String name, Address bind) throws IOException {
        return SocketPlace.bind(this, bind);
    }
}
