package dev.grapevine.stack;

import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.random;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.GossipMode;
import dev.grapevine.core.Input;
import dev.grapevine.core.VirtualNetwork;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Tags;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.swim.MembershipSettings;
import dev.grapevine.transport.engine.FrameDecoder;
import dev.grapevine.transport.engine.TransportSettings;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.ProcessSecret;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Complete nodes on a lossless {@link VirtualNetwork} with a delay of 1 ms. */
class NodeNet {
    static final long SECOND = 1_000_000_000L;
    private static final long DELAY_NANOS = 1_000_000;

    /** One end of a stream. */
    private record StreamEnd(int node, long stream) {}

    final List<NodeMachine> nodes = new ArrayList<>();
    private final VirtualNetwork network = VirtualNetwork.withDelay(DELAY_NANOS);
    private final List<VirtualNetwork.Alarm> alarms = new ArrayList<>();
    private final Map<StreamEnd, StreamEnd> streams = new HashMap<>(); // never iterated, so hash order does not matter
    private final Set<StreamEnd> greeted = new HashSet<>();
    private final Effects effects = new Effects();
    int isolated = -1; // no packet reaches or leaves this node
    private long lastId;

    /** Starts {@code size} nodes, which join through the first one. */
    NodeNet(int size, @Nullable EncryptionKeys keys) {
        for (int i = 0; i < size; i++) {
            int node = i;
            nodes.add(new NodeMachine(settings(i, keys), random(i)));
            alarms.add(network.alarm(() -> handle(node, new Input.Tick())));
        }
        for (int i = 0; i < size; i++) {
            handle(i, new Input.Tick());
            if (i > 0) command(i, new MemberCommand.Join(List.of(address(1).toString())));
        }
    }

    static NodeSettings settings(int node, @Nullable EncryptionKeys keys) {
        MembershipSettings lan = MembershipSettings.of(Profile.LAN);
        return settings("c", "n" + node, 1000, address(node + 1), keys, node + 1, lan);
    }

    /** Returns settings without tags, with push-pull rumors to one peer per gossip interval. */
    static NodeSettings settings(
            String cluster,
            String name,
            long generation,
            Address address,
            @Nullable EncryptionKeys keys,
            long secret,
            MembershipSettings membership) {
        return new NodeSettings(
                cluster,
                name,
                generation,
                address,
                Tags.NONE,
                keys,
                ProcessSecret.simulated(secret),
                membership,
                new RumorSettings(membership.gossipIntervalNanos(), 1, GossipMode.PUSH_PULL, false),
                List.of(),
                ProtocolSettings.DEFAULT,
                TransportSettings.DEFAULT);
    }

    /** Called when a node sends a packet over UDP or TCP. */
    void sent(int from, int to, byte[] packet) {}

    /** Called when a node publishes an event. */
    void published(int node, Event event) {}

    void command(int node, Command command) {
        handle(node, new Input.CommandReceived(++lastId, command));
    }

    /** Sends a datagram. */
    void send(int from, int to, byte[] packet) {
        if (isReachable(from, to)) schedule(to, 1, new Input.Datagram(address(from + 1), ByteBuffer.wrap(packet)));
    }

    /** Sends packets on a new stream and closes it. */
    void sendByStream(int from, int to, byte[]... packets) {
        long stream = - ++lastId;
        schedule(to, 1, new Input.StreamAccepted(stream, address(from + 1)));
        schedule(to, 1, new Input.StreamBytes(stream, TestPackets.clientHello("c")));
        for (byte[] packet : packets) {
            ByteBuffer frame = ByteBuffer.allocate(FrameDecoder.HEADER_BYTES + packet.length);
            schedule(
                    to,
                    1,
                    new Input.StreamBytes(
                            stream, frame.putInt(packet.length).put(packet).flip()));
        }
        schedule(to, 2, new Input.StreamClosed(stream, CloseReason.REMOTE));
    }

    private boolean isReachable(int from, int to) {
        return from != isolated && to != isolated && to >= 0 && to < nodes.size();
    }

    private void schedule(int to, int hops, Input input) {
        network.after(hops * DELAY_NANOS, () -> handle(to, input));
    }

    private void handle(int node, Input input) {
        nodes.get(node).handle(input, network.nowNanos(), effects);
        List<Effect> copies = new ArrayList<>();
        for (Effect effect : effects.list())
            copies.add(
                    switch (effect) {
                        case Effect.SendDatagram(Address to, ByteBuffer packet) ->
                            new Effect.SendDatagram(to, copy(packet));
                        case Effect.WriteStream(long stream, ByteBuffer bytes) ->
                            new Effect.WriteStream(stream, copy(bytes));
                        default -> effect;
                    });
        effects.clear();
        for (Effect effect : copies) perform(node, effect);
        alarms.get(node).ringBy(nodes.get(node).nextDeadlineNanos());
    }

    private static ByteBuffer copy(ByteBuffer bytes) {
        return ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
    }

    private void perform(int node, Effect effect) {
        switch (effect) {
            case Effect.SendDatagram(Address to, ByteBuffer packet) -> {
                sent(node, node(to), packet.array());
                send(node, node(to), packet.array());
            }
            case Effect.OpenStream(long stream, Address to, long timeout) -> {
                if (!isReachable(node, node(to))) {
                    schedule(node, 1, new Input.StreamClosed(stream, CloseReason.TIMED_OUT));
                    return;
                }
                StreamEnd peer = new StreamEnd(node(to), - ++lastId);
                streams.put(new StreamEnd(node, stream), peer);
                streams.put(peer, new StreamEnd(node, stream));
                schedule(peer.node(), 1, new Input.StreamAccepted(peer.stream(), address(node + 1)));
                schedule(node, 2, new Input.StreamConnected(stream));
            }
            case Effect.WriteStream(long stream, ByteBuffer bytes) -> {
                StreamEnd peer = streams.get(new StreamEnd(node, stream));
                if (peer == null) return;
                byte[] frame = bytes.array();
                boolean isHello = greeted.add(new StreamEnd(node, stream));
                if (!isHello)
                    sent(node, peer.node(), Arrays.copyOfRange(frame, FrameDecoder.HEADER_BYTES, frame.length));
                schedule(peer.node(), 1, new Input.StreamBytes(peer.stream(), bytes));
                schedule(node, 1, new Input.StreamDrained(stream));
            }
            case Effect.CloseStream(long stream) -> {
                StreamEnd peer = streams.remove(new StreamEnd(node, stream));
                schedule(node, 1, new Input.StreamClosed(stream, CloseReason.LOCAL));
                if (peer != null && streams.remove(peer) != null)
                    schedule(peer.node(), 1, new Input.StreamClosed(peer.stream(), CloseReason.REMOTE));
            }
            case Effect.Publish(Event event) -> published(node, event);
            default -> {}
        }
    }

    private static int node(Address address) {
        return (int) (address.low() & 0xFFFF) - 1;
    }

    void run(long nanos) {
        network.run(nanos);
    }
}
