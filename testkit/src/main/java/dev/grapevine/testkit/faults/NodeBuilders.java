package dev.grapevine.testkit.faults;

import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.core.GossipMode;
import dev.grapevine.testkit.history.Pod;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Setup.Option;
import dev.grapevine.transport.TransportMode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/** Turns the options of a history into the settings of a node. */
final class NodeBuilders {
    /** The DNS name of all running pods, like that of a headless service. */
    static final String SERVICE = "pods";

    /** Small enough for a burst to overflow a subscriber's queue. */
    private static final long HEAP_BYTES = 64 << 20;

    private static final long SLOW_BYTES_PER_SECOND = 64 << 10;

    private NodeBuilders() {}

    /** Returns what the members have in common with the pods of another application. */
    static Grapevine.Builder forNetwork(Setup setup, String name, boolean hasWrongKey) {
        Grapevine.Builder builder = Grapevine.builder(name);
        if (setup.has(Option.TCP_ONLY)) builder.transport(TransportMode.TCP);
        byte[] key = new byte[32];
        key[0] = (byte) (hasWrongKey ? 1 : 0);
        return setup.has(Option.ENCRYPTION_KEY) || hasWrongKey ? builder.encryptionKey(key) : builder;
    }

    static Grapevine.Builder forPod(Setup setup, Pod pod, String zone, Revision.Defect defect) {
        boolean needsMuchHeap = setup.has(Option.LARGE_STATE) && defect != Revision.Defect.SMALL_HEAP;
        Grapevine.Builder builder = forNetwork(setup, pod.name(), defect == Revision.Defect.WRONG_KEY)
                .coldStartTimeout(Cluster.duration(setup.coldStartTimeout()))
                .heapBytes(needsMuchHeap ? 4 * HEAP_BYTES : HEAP_BYTES)
                .maxSeparation(Cluster.duration(setup.maxSeparation()))
                .topicBufferBytes(setup.topicBufferBytes());
        Map<String, String> tags = new TreeMap<>(Map.of("host", "machine" + pod.machine()));
        if (!zone.isEmpty()) tags.put("zone", zone);
        builder.tags(tags);
        if (!setup.hasSeedProvider()) builder.seeds(SERVICE + ":7946");
        if (pod.disk() != Pod.NO_DISK) builder.dataDirectory(Path.of("disk" + pod.disk()));
        if (setup.has(Option.SLOW_REPLICATION)) builder.stateBytesPerSecond(SLOW_BYTES_PER_SECOND);
        if (setup.has(Option.EARLY_REAPING)) builder.reapFailedAfter(Cluster.duration(setup.reapFailedAfter()));
        if (setup.has(Option.CUSTOM_TIMES)) setTimes(builder, setup.random("times"));
        if (setup.has(Option.CUSTOM_GOSSIP)) setGossip(builder, setup.random("gossip of revision " + pod.revision()));
        return builder;
    }

    private static void setTimes(Grapevine.Builder builder, RandomGenerator random) {
        builder.probeInterval(Cluster.duration(Swarm.logUniform(random, 0.5, 2)))
                .suspicionTimeout(Cluster.duration(0.4 * Swarm.logUniform(random, 0.5, 2)))
                .gossipInterval(Cluster.duration(0.2 * Swarm.logUniform(random, 0.5, 2)));
        if (random.nextInt(3) == 0) builder.phiAccrual(8);
    }

    private static void setGossip(Grapevine.Builder builder, RandomGenerator random) {
        builder.fanout(random.nextInt(1, 4))
                .gossipMode(GossipMode.values()[random.nextInt(GossipMode.values().length)])
                .maxPacketBytes(List.of(548, 1_400, 8_952).get(random.nextInt(3)))
                .fsyncInterval(Duration.ofSeconds(random.nextInt(2)));
    }

    static Revision firstRevision(Setup setup, int participants) {
        RingOptions options = setup.has(Option.NO_RING_SIZE) && setup.has(Option.ARBITER)
                ? RingOptions.exclusive()
                : RingOptions.exclusive(setup.has(Option.THREE_VOTERS) ? 3 : participants);
        if (setup.has(Option.CUSTOM_TIMES))
            options = options.withLeaseTime(
                    Duration.ofSeconds(setup.random("lease time").nextInt(2, 9)));
        options = options.withGracePeriod(Duration.ofSeconds(setup.gracePeriod()));
        return new Revision(1, options, setup.has(Option.ARBITER), Revision.Defect.NONE);
    }
}
