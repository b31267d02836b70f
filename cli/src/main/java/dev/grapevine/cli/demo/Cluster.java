package dev.grapevine.cli.demo;

import dev.grapevine.Grapevine;
import dev.grapevine.core.Address;
import dev.grapevine.runtime.DatagramFilter;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.SocketEnvironment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.jspecify.annotations.Nullable;

/** Real nodes in this process, each with its own sockets on loopback. They share only the loops that run them. */
final class Cluster implements AutoCloseable {
    private static final int NODES_PER_LOOP = 8;

    final SplittableGenerator random;
    private final List<EventLoop> loops = new ArrayList<>();
    private final Map<Address, Integer> byAddress = new ConcurrentHashMap<>();
    private @Nullable Address first;

    Cluster(int nodes, long seed) throws IOException {
        random = new SplittableRandom(seed);
        int count = Math.clamp(nodes / NODES_PER_LOOP, 1, Runtime.getRuntime().availableProcessors());
        for (int i = 0; i < count; i++) loops.add(EventLoop.start("demo-loop-" + i));
    }

    /** Where the next node starts. Its links lose {@code loss} of all datagrams. */
    SocketEnvironment world(double loss) {
        return SocketEnvironment.on(loops.get(byAddress.size() % loops.size()))
                .withRandomSeed(random.nextLong())
                .withFilter(DatagramFilter.loss(loss, random.split()));
    }

    /** The settings of the next node, which joins through the first. */
    Grapevine.Builder next() {
        Grapevine.Builder builder =
                Grapevine.builder("node-" + byAddress.size()).cluster("demo");
        if (first != null) builder.seeds(first.toString());
        return builder;
    }

    /** The node that {@link #next} described has started at {@code address}. */
    void started(Address address) {
        if (first == null) first = address;
        byAddress.put(address, byAddress.size());
    }

    /** The number of the node at an address; null if there is none. */
    @Nullable
    Integer at(@Nullable Address address) {
        return address == null ? null : byAddress.get(address);
    }

    /** Stops all nodes at once, without an announcement. */
    @Override
    public void close() {
        for (EventLoop loop : loops) loop.close();
    }
}
