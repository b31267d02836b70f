package dev.grapevine.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.Guarantee;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.membership.Profile;
import dev.grapevine.query.QueryCommand;
import dev.grapevine.rumor.PublishRumor;
import dev.grapevine.rumor.Rumor;
import dev.grapevine.sim.scenario.PacketCapture;
import dev.grapevine.stack.NodeCommand;
import dev.grapevine.stack.NodeEvent;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.swim.MembershipSettings;
import dev.grapevine.topic.TopicCommand;
import dev.grapevine.transport.engine.PacketsRejected;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests against an attacker who has no key but can capture and inject packets on the cluster's network. */
class AttackerTest {
    private static final Address VICTIM = Address.ipv4(0x0B00_0001, 53);

    private final Simulation sim = Simulation.of(11);
    private final List<Event> events = new ArrayList<>();
    private int nodes = 6;
    private long bytesToVictim;

    private static byte[] key(int fill) {
        byte[] key = new byte[EncryptionKeys.KEY_BYTES];
        key[0] = (byte) fill;
        return key;
    }

    private static MachineFactory node(@Nullable EncryptionKeys keys) {
        return start -> TestNodes.node(start, MembershipSettings.of(Profile.LAN), keys);
    }

    private void cluster(@Nullable EncryptionKeys keys) {
        for (int i = 0; i < nodes; i++) sim.add(node(keys));
        for (Host host : sim.hosts()) join(host);
        sim.onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (effect instanceof Effect.Publish(Event event) && !(event instanceof NodeEvent.KnownPeersChanged))
                    events.add(event);
                if (effect instanceof Effect.SendDatagram(Address to, ByteBuffer packet) && to.equals(VICTIM))
                    bytesToVictim += packet.remaining();
            }
        });
        sim.runFor(Duration.ofSeconds(10));
        assertThat(liveMembers()).hasSize(nodes).containsOnly(nodes);
        events.clear();
    }

    private void join(Host host) {
        sim.command(
                host,
                new MemberCommand.Join(List.of(sim.hosts().getFirst().address().toString())));
    }

    private List<Integer> liveMembers() {
        List<Integer> live = new ArrayList<>();
        for (Host host : sim.hosts())
            if (host.machine() instanceof NodeMachine node)
                live.add(node.membership().liveMembers());
        return live;
    }

    private void generateTraffic() {
        List<Host> hosts = sim.hosts();
        sim.command(hosts.get(1), new PublishRumor(new byte[50]));
        sim.command(hosts.get(2), new TopicCommand.Publish("t", Guarantee.RELIABLE, 60_000, new byte[300]));
        sim.command(hosts.get(3), new QueryCommand.Start("uptime", new byte[0], Map.of(), 0));
        sim.runFor(Duration.ofSeconds(3));
        sim.command(hosts.get(5), new MemberCommand.Leave());
        sim.runFor(Duration.ofSeconds(5));
    }

    @Test
    @Tag("slow")
    void replayedPacketsAreIgnored() {
        PacketCapture capture = PacketCapture.on(sim, 5_000);
        cluster(EncryptionKeys.of(key(1)));
        generateTraffic();
        assertThat(events).hasSizeGreaterThanOrEqualTo(4 * nodes - 1); // a rumor, a message, a query, a leave
        Host restarted = sim.hosts().get(4);
        for (Duration delay : List.of(Duration.ofSeconds(1), Duration.ofMinutes(2), Duration.ofHours(1))) {
            sim.runFor(delay);
            events.clear();
            capture.replayAll(null, null);
            sim.runFor(Duration.ofSeconds(20));
            for (Host host : sim.hosts()) {
                capture.replayAll(null, host.address());
                sim.runFor(Duration.ofSeconds(5));
            }
            assertThat(events).as("%s later", delay).isEmpty();
            assertThat(liveMembers().subList(0, nodes - 1)).containsOnly(nodes - 1);
            // A restart loses the replay window, but old packets must still be rejected.
            sim.crash(restarted);
            sim.restart(restarted);
            join(restarted);
            sim.runFor(Duration.ofSeconds(30));
        }
    }

    /** The replay window cannot catch these packets: the receiver has seen neither them nor any later one. */
    @Test
    @Tag("slow")
    void packetsDelayedByHoursAreRejected() {
        nodes = TestRuns.size(3, 6);
        cluster(EncryptionKeys.of(key(1)));
        Host sender = sim.hosts().get(2);
        PacketCapture capture = PacketCapture.on(sim, 1_000_000);
        sim.setOutboundLoss(sender, new Loss.Independent(1));
        sim.command(sender, new TopicCommand.Publish("t", Guarantee.RELIABLE, 60_000, new byte[3]));
        sim.runFor(Duration.ofMillis(10));
        sim.crash(sender);
        sim.runFor(Duration.ofHours(13));
        events.clear();
        capture.replayAll(null, null);
        sim.runFor(Duration.ofSeconds(5));
        assertThat(events).isEmpty();
    }

    @Test
    @Tag("slow")
    void memberRejoinsAfterHoursOfIsolation() {
        nodes = TestRuns.size(3, 6);
        cluster(EncryptionKeys.of(key(1)));
        Host isolated = sim.hosts().get(2);
        sim.setOutboundLoss(isolated, new Loss.Independent(1));
        sim.setInboundLoss(isolated, new Loss.Independent(1));
        sim.runFor(Duration.ofHours(13));
        sim.setOutboundLoss(isolated, Loss.NONE);
        sim.setInboundLoss(isolated, Loss.NONE);
        sim.runFor(Duration.ofMinutes(2));
        assertThat(liveMembers()).containsOnly(nodes);
    }

    /** Replays the bytes of a captured TCP connection on a new one. */
    private record ConnectionReplayer(Address to, byte[] received) implements Machine {
        @Override
        public void handle(Input input, long nowNanos, Effects effects) {
            if (input instanceof Input.CommandReceived) effects.add(new Effect.OpenStream(1, to, 1_000_000_000L));
            if (input instanceof Input.StreamConnected)
                effects.add(new Effect.WriteStream(1, ByteBuffer.wrap(received)));
        }

        @Override
        public long nextDeadlineNanos() {
            return Long.MAX_VALUE;
        }
    }

    @Test
    void replayedConnectionIsIgnored() {
        cluster(EncryptionKeys.of(key(1)));
        Map<String, Address> streams = new LinkedHashMap<>();
        Map<String, ByteArrayOutputStream> written = new LinkedHashMap<>();
        sim.onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (effect instanceof Effect.OpenStream(long stream, Address to, long timeout))
                    streams.put(host.index() + "/" + stream, to);
                if (effect instanceof Effect.WriteStream(long stream, ByteBuffer bytes) && stream > 0)
                    written.computeIfAbsent(host.index() + "/" + stream, absent -> new ByteArrayOutputStream())
                            .write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
            }
        });
        sim.command(sim.hosts().get(1), new TopicCommand.Publish("t", Guarantee.RELIABLE, 60_000, new byte[9_000]));
        sim.command(sim.hosts().get(2), new PublishRumor(new byte[9_000]));
        sim.runFor(Duration.ofMinutes(5));
        assertThat(events).hasSize(2 * nodes);
        events.clear();
        Map<String, ByteArrayOutputStream> recorded = new LinkedHashMap<>(written);
        assertThat(recorded).hasSizeGreaterThanOrEqualTo(nodes - 1);
        recorded.forEach((stream, bytes) -> {
            Address to = Objects.requireNonNull(streams.get(stream));
            sim.command(sim.add(start -> new ConnectionReplayer(to, bytes.toByteArray())), new MemberCommand.Leave());
        });
        sim.runFor(Duration.ofMinutes(1));
        assertThat(events).isEmpty();
    }

    @ParameterizedTest(name = "encrypted: {0}")
    @ValueSource(booleans = {false, true})
    void amplificationToAnUnvalidatedAddressIsAtMostThreefold(boolean encrypted) {
        PacketCapture capture = PacketCapture.on(sim, 5_000);
        cluster(encrypted ? EncryptionKeys.of(key(1)) : null);
        generateTraffic();
        Host fresh = sim.add(node(encrypted ? EncryptionKeys.of(key(1)) : null)); // has seen none of the packets
        join(fresh);
        sim.runFor(Duration.ofSeconds(5));
        for (Host host : List.of(sim.hosts().get(1), fresh)) {
            long sent = capture.replayAll(VICTIM, host.address());
            sim.runFor(Duration.ofMinutes(1));
            assertThat(bytesToVictim).isBetween(1L, 3 * sent);
            bytesToVictim = 0;
        }
    }

    @Test
    void oldKeyIsUnusedAfterRotation() {
        cluster(EncryptionKeys.of(key(1)));
        for (Host host : sim.hosts()) sim.command(host, new NodeCommand.InstallKey(key(2)));
        sim.runFor(Duration.ofSeconds(1));
        for (Host host : sim.hosts()) sim.command(host, new NodeCommand.UseKey(key(2)));
        sim.runFor(Duration.ofSeconds(1));
        for (Host host : sim.hosts()) {
            sim.command(host, new NodeCommand.RemoveKey(key(1)));
            sim.runFor(Duration.ofSeconds(10));
        }
        assertThat(rejections()).isEmpty();
    }

    @Test
    void aNodeThatRestartsInTheMiddleOfARotationJoins() {
        cluster(EncryptionKeys.of(key(1)));
        for (Host host : sim.hosts()) sim.command(host, new NodeCommand.InstallKey(key(2)));
        sim.runFor(Duration.ofSeconds(1));
        for (Host host : sim.hosts()) sim.command(host, new NodeCommand.UseKey(key(2)));
        sim.runFor(Duration.ofSeconds(1));
        for (Host host : List.of(sim.hosts().get(3), sim.hosts().get(0))) {
            sim.crash(host);
            sim.restart(host); // with only the old key
            sim.command(
                    host,
                    new MemberCommand.Join(List.of(sim.hosts().get(2).address().toString())));
            sim.runFor(Duration.ofSeconds(20));
            assertThat(liveMembers()).containsOnly(nodes);
        }
        events.clear();
        sim.command(sim.hosts().get(3), new PublishRumor(new byte[5_000]));
        sim.runFor(Duration.ofSeconds(10));
        assertThat(events).filteredOn(Rumor.class::isInstance).hasSize(nodes);
    }

    @Test
    @Tag("slow")
    void evictingSenderStateLosesNoMembers() {
        nodes = TestRuns.size(3, 6);
        cluster(EncryptionKeys.of(key(1)));
        PacketCapture capture = PacketCapture.on(sim, 1_000);
        sim.command(sim.hosts().get(1), new PublishRumor(new byte[50]));
        // Each clock jump gives the node a new sender identity, like thousands of restarts would.
        for (int i = 0; i < 4_500; i++) {
            sim.setWallOffset(sim.hosts().get(2), i % 2 * 20_000);
            sim.runFor(Duration.ofMillis(1_500));
            if (i == 10) events.clear();
        }
        assertThat(liveMembers()).containsOnly(nodes);
        capture.replayAll(null, null);
        sim.runFor(Duration.ofSeconds(20));
        assertThat(events).isEmpty();
    }

    @Test
    void bothSidesReportEncryptionMismatch() {
        cluster(EncryptionKeys.of(key(1)));
        Host wrongKey = sim.add(node(EncryptionKeys.of(key(2))));
        Host plaintext = sim.add(node(null));
        join(wrongKey);
        join(plaintext);
        events.clear();
        sim.runFor(Duration.ofSeconds(50));
        Address seed = sim.hosts().getFirst().address();
        assertThat(rejections())
                .containsExactlyInAnyOrder(
                        new PacketsRejected(wrongKey.address(), Reason.UNKNOWN_KEY, 1),
                        new PacketsRejected(seed, Reason.UNKNOWN_KEY, 1),
                        new PacketsRejected(plaintext.address(), Reason.ENCRYPTION_MISMATCH, 1),
                        new PacketsRejected(seed, Reason.ENCRYPTION_MISMATCH, 1));
        sim.runFor(Duration.ofMinutes(1));
        assertThat(rejections()).as("once a minute each").hasSize(8);
    }

    private List<Event> rejections() {
        return events.stream().filter(PacketsRejected.class::isInstance).toList();
    }
}
