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

/** Real nodes in this process, each with its own loopback sockets. They share only event loops. */
final class LoopbackCluster implements AutoCloseable {
    private static final int NODES_PER_LOOP = 8;

    final SplittableGenerator random;
    private final List<EventLoop> loops = new ArrayList<>();
    private final Map<Address, Integer> byAddress = new ConcurrentHashMap<>();
    private @Nullable Address seedAddress;

    LoopbackCluster(int nodes, long seed) throws IOException {
        random = new SplittableRandom(seed);
        int count = Math.clamp(nodes / NODES_PER_LOOP, 1, Runtime.getRuntime().availableProcessors());
        for (int i = 0; i < count; i++) loops.add(EventLoop.start("demo-loop-" + i));
    }

    /** Returns the environment for the next node, which drops the fraction {@code loss} of its UDP packets. */
    SocketEnvironment environment(double loss) {
        return SocketEnvironment.on(loops.get(byAddress.size() % loops.size()))
                .withRandomSeed(random.nextLong())
                .withFilter(DatagramFilter.loss(loss, random.split()));
    }

    /** Returns a builder for the next node, with the first node as its seed. */
    Grapevine.Builder nextBuilder() {
        Grapevine.Builder builder =
                Grapevine.builder("node-" + byAddress.size()).cluster("demo");
        if (seedAddress != null) builder.seeds(seedAddress.toString());
        return builder;
    }

    /** Records the address of the node that was built from {@link #nextBuilder}. */
    void started(Address address) {
        if (seedAddress == null) seedAddress = address;
        byAddress.put(address, byAddress.size());
    }

    /** Returns the index of the node at an address, or null if there is none. */
    @Nullable
    Integer indexOf(@Nullable Address address) {
        return address == null ? null : byAddress.get(address);
    }

    /** Stops all nodes at once, without a graceful leave. */
    @Override
    public void close() {
        for (EventLoop loop : loops) loop.close();
    }
}
