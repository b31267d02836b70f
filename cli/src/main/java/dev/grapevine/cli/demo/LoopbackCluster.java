package dev.grapevine.cli.demo;

import dev.grapevine.Grapevine;
import dev.grapevine.core.Address;
import dev.grapevine.membership.Profile;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.SocketEnvironment;
import dev.grapevine.stack.NodeSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.jspecify.annotations.Nullable;

/** Real nodes in this process, each with its own loopback sockets. They share only event loops. */
final class LoopbackCluster implements AutoCloseable {
    private static final int NODES_PER_LOOP = 8;

    final SplittableGenerator random;
    private final GossipOptions options;
    private final List<EventLoop> loops = new ArrayList<>();
    private final Map<Address, Integer> byAddress = new ConcurrentHashMap<>();
    private @Nullable Address seedAddress;

    LoopbackCluster(GossipOptions options, long seed) throws IOException {
        this.options = options;
        random = new SplittableRandom(seed);
        int count = Math.clamp(
                options.nodes() / NODES_PER_LOOP, 1, Runtime.getRuntime().availableProcessors());
        for (int i = 0; i < count; i++) loops.add(EventLoop.start("demo-loop-" + i));
    }

    /** Returns a builder for the next node, with the first node as its seed. */
    Grapevine.Builder nextBuilder() {
        Grapevine.Builder builder = Grapevine.builder("node-" + byAddress.size())
                .cluster("demo")
                .profile(options.nodes() <= 200 && options.interval().toMillis() < 1_000 ? Profile.LOCAL : Profile.LAN)
                .gossipMode(options.exchange())
                .fanout(options.fanout())
                .gossipInterval(options.interval());
        if (seedAddress != null) builder.seeds(seedAddress.toString());
        return builder;
    }

    /**
     * Starts the node of {@link #nextBuilder}.
     *
     * @param network adds what damages or watches its packets
     */
    Grapevine start(Grapevine.Builder builder, UnaryOperator<SocketEnvironment> network) {
        Grapevine node = network.apply(SocketEnvironment.on(loops.get(byAddress.size() % loops.size())))
                .withRandomSeed(random.nextLong())
                .withSettings(LoopbackCluster::gossipWhenIdle)
                .start(builder::start);
        if (seedAddress == null) seedAddress = node.address();
        byAddress.put(node.address(), byAddress.size());
        return node;
    }

    /** Gossips in every period, even without updates, as the textbook algorithm does. */
    private static NodeSettings gossipWhenIdle(NodeSettings settings) {
        RumorSettings rumors = settings.rumors();
        return settings.withRumors(new RumorSettings(rumors.intervalNanos(), rumors.fanout(), rumors.mode(), true));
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
