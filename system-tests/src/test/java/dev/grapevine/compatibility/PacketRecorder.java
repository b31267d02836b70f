package dev.grapevine.compatibility;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.Service;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Guarantee;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.SimulatedCluster;
import dev.grapevine.transport.engine.FrameDecoder;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/** Uses every feature on a simulated cluster with faults, and keeps the first packet with each kind of message. */
final class PacketRecorder implements Observer {
    private record Stream(int host, long id) {}

    private final Map<Stream, FrameDecoder> streams = new HashMap<>();
    private final Set<Stream> pastHello = new HashSet<>();
    private final Set<String> kinds = new HashSet<>();
    private final List<String> lines = new ArrayList<>();

    static List<String> record() {
        PacketRecorder recorder = new PacketRecorder();
        recorder.run(builder -> builder);
        recorder.run(builder -> builder.encryptionKey(RecordedPacket.KEY));
        return recorder.lines;
    }

    private void run(UnaryOperator<Grapevine.Builder> settings) {
        streams.clear();
        pastHello.clear();
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            cluster.crash(0);
            cluster.simulation().onEvent(this);
            cluster.settings(index -> settings.apply(Grapevine.builder("node-" + index)
                    .cluster(Releases.CLUSTER)
                    .tags(Map.of("zone", "z" + index % 2))));
            cluster.deploy(PacketRecorder::open);
            cluster.start(0);
            for (int i = 0; i < 6; i++) cluster.add();
            cluster.awaitJoined();
            useEverything(cluster);
            cluster.loss(0.2);
            useEverything(cluster);
            cluster.loss(0);
            Fault noUdp = cluster.dropUdp(1);
            Fault noPath = cluster.disconnect(0, 2);
            useEverything(cluster);
            noUdp.heal();
            noPath.heal();
            Fault partition = cluster.partition(3);
            useEverything(cluster);
            partition.heal();
            cluster.restart(4);
            cluster.add();
            useEverything(cluster);
            cluster.node(5).leave();
            cluster.runFor(Duration.ofMinutes(2));
        }
    }

    private static Grapevine open(Grapevine node) {
        node.ring("leases", RingOptions.exclusive(5));
        node.ring("shards");
        node.rpc().method("echo", Codec.STRING, Codec.STRING).onRequest(request -> request.respond(request.value()));
        node.query("name", Codec.STRING, Codec.STRING).onRequest(request -> request.respond(node.name()));
        topic(node).onMessage(message -> {});
        node.services().register(Service.named("web").port(80));
        node.aggregate("load").contribute(1);
        return node;
    }

    private static Topic<String> topic(Grapevine node) {
        return node.topic(
                "events",
                Codec.STRING,
                TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO).withRetention(Duration.ofMinutes(10)));
    }

    private static void useEverything(SimulatedCluster cluster) {
        for (Grapevine node : cluster.up()) {
            node.gossip(Codec.STRING, "rumor");
            topic(node).publish("message").thenAccept(Topic.Publication::deliveredToAll);
            node.state()
                    .lwwMap("map", Codec.STRING)
                    .put(node.name(), "value")
                    .thenAccept(write -> write.replicatedToAll());
            node.state().lwwMap("map", Codec.STRING).remove("node-0");
            node.state().lwwMap("map", Codec.BYTES).put("large", new byte[2_000]);
            node.state().multiValueMap("siblings", Codec.STRING).put("key", "value", Duration.ofMinutes(1));
            node.state().set("set", Codec.STRING).add(node.name());
            node.state().counter("counter").add(1);
            node.rpc().method("echo", Codec.STRING, Codec.STRING).request("node-2", "request");
            node.query("name", Codec.STRING, Codec.STRING).send("");
            node.aggregate("load").read();
        }
        cluster.runFor(Duration.ofSeconds(40));
    }

    @Override
    public void performing(long atNanos, Host host, Effect effect) {
        NodeMachine node = (NodeMachine) host.machine();
        if (effect instanceof Effect.SendDatagram(Address to, ByteBuffer packet))
            keep(node, "udp", packet.duplicate(), bindings(node, to));
        if (effect instanceof Effect.WriteStream(long id, ByteBuffer bytes)) {
            Stream stream = new Stream(host.index() * 1000 + host.boots(), id);
            FrameDecoder frames =
                    streams.computeIfAbsent(stream, key -> new FrameDecoder(FrameDecoder.MAX_PACKET_BYTES));
            ByteBuffer chunk = bytes.duplicate();
            for (ByteBuffer frame; (frame = frames.next(chunk)) != null; )
                if (!pastHello.add(stream)) keep(node, "tcp", frame, List.of(0L));
        }
    }

    /** Returns what a datagram to this address can be bound to, other than a request. */
    private static List<Long> bindings(NodeMachine node, Address to) {
        List<Long> values = new ArrayList<>(List.of(0L));
        for (Member member : node.membership().members()) {
            if (!member.address().equals(to)) continue;
            values.add((long) MemberHashes.nameTag(member));
            values.add((long) MemberHashes.nameTag(member) << 32 | Hash.mix(member.generation()) >>> 32);
        }
        return values;
    }

    private void keep(NodeMachine node, String transport, ByteBuffer packet, List<Long> bindings) {
        Set<String> contents = new TreeSet<>();
        boolean isPlaintext = node.peek(
                packet.duplicate(),
                message -> contents.add(message.getClass().getName().replace("dev.grapevine.", "")));
        if (!isPlaintext) contents.add("encrypted-" + Integer.toHexString(packet.get(packet.position())));
        if (kinds.containsAll(contents) || packet.remaining() > 4096) return;
        byte[] bytes = new byte[packet.remaining()];
        packet.get(packet.position(), bytes);
        for (long boundTo : bindings) {
            RecordedPacket recorded = new RecordedPacket(
                    boundTo, HexFormat.of().formatHex(bytes), transport + ":" + String.join(",", contents));
            try {
                recorded.body();
            } catch (MalformedPacketException boundToSomethingElse) {
                continue;
            }
            kinds.addAll(contents);
            lines.add(recorded.line());
            return;
        }
    }
}
