package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.Guarantee;
import dev.grapevine.core.VirtualNetwork;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.protocol.ProtocolContext;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;

/**
 * Runs many {@link TopicProtocol} instances on a {@link VirtualNetwork}, without the rest of the stack. Links carry encoded bytes
 * with independent loss and one hop time plus up to 10 % jitter. All nodes share one membership view, which reflects a
 * crash after {@link #DETECTION_NANOS}.
 */
final class TopicCluster {
    /** Time from a crash until the other nodes' links change. */
    public static final long DETECTION_NANOS = 3_000_000_000L;

    private static final long HOP_NANOS = 1_000_000;
    private static final long COMPARE_NANOS = 500_000_000;
    private static final int RETENTION_MILLIS = 60_000;
    private static final long ROUND_TRIP_NANOS = 2_000_000;
    private static final long BUFFER_BYTES = 32 << 20;
    private static final long DAY_NANOS = 86_400_000_000_000L;
    private static final int DATAGRAM_BYTES = 1_300;
    private static final int FIRST_ADDRESS = 0x0A00_0000;

    /** The measurements between two calls of {@link #reset}. */
    public static final class Metrics {
        long payloadsSent;
        long payloadsReceived;
        long payloadBytes;
        long controlBytes;
        long deliveries;
        int lastHop;
        final List<Long> latencies = new ArrayList<>();

        public long deliveries() {
            return deliveries;
        }

        /** Returns the payloads received per delivery. */
        public double receivedPerDelivery() {
            return payloadsReceived / (double) deliveries;
        }

        /** Returns the payloads sent per delivery, including lost ones. */
        public double sentPerDelivery() {
            return payloadsSent / (double) deliveries;
        }

        public double controlBytesPerDelivery() {
            return controlBytes / (double) deliveries;
        }

        public int lastHop() {
            return lastHop;
        }

        /** Returns a quantile of the time from publishing to delivery, milliseconds. */
        public double latencyMillis(double quantile) {
            if (latencies.isEmpty()) return 0;
            latencies.sort(null);
            return latencies.get(Math.max(0, (int) Math.ceil(quantile * latencies.size()) - 1)) / 1e6;
        }
    }

    private final class Node implements ProtocolContext {
        final int index;
        final Member self;
        final TopicProtocol topics;
        final Map<PublisherId, List<Long>> deliveries = new LinkedHashMap<>();
        final long startNanos = network.nowNanos();
        Set<Integer> links = Set.of();
        final VirtualNetwork.Alarm alarm = network.alarm(() -> {
            if (!this.down) handle(this, new Input.Tick<>());
        });
        long slowUntilNanos;
        boolean down;
        boolean undetected; // down, but not yet detected

        Node(int index) {
            this.index = index;
            Address address = Address.ipv4(FIRST_ADDRESS + index, 7946);
            self = new Member("node-" + index, 1, 0, Status.ALIVE, address, Tags.NONE, 1, 1);
            topics = new TopicProtocol(
                    self.name(), 1, new TopicSettings(ROUND_TRIP_NANOS, BUFFER_BYTES, 64 << 20, DAY_NANOS, true));
        }

        @Override
        public long nowNanos() {
            return network.nowNanos();
        }

        @Override
        public long epochMillis() {
            return network.nowNanos() / 1_000_000;
        }

        @Override
        public Member self() {
            return self;
        }

        @Override
        public @Nullable Member member(String name) {
            return byName.get(name);
        }

        @Override
        public int liveMembers() {
            return view.size();
        }

        @Override
        public List<Address> samplePeers(int count) {
            Node other = view.get(random.nextInt(view.size()));
            return other == this || other.down || !network.connects(index, other.index)
                    ? List.of()
                    : List.of(other.address());
        }

        @Override
        public MemberSnapshot snapshot() {
            return MemberSnapshot.EMPTY; // the harness sets the links
        }

        @Override
        public MemberSnapshot freshSnapshot() {
            return MemberSnapshot.EMPTY;
        }

        @Override
        public int maxDatagramBytes() {
            return DATAGRAM_BYTES;
        }

        Address address() {
            return self.address();
        }
    }

    private final RandomGenerator random;
    private final List<Node> nodes = new ArrayList<>();
    private final Map<String, Member> byName = new HashMap<>();
    private final VirtualNetwork network;
    private final Map<PublisherId, List<Long>> published = new LinkedHashMap<>(); // times, by sequence - 1
    private Metrics metrics = new Metrics();
    private List<Node> view = List.of(); // the shared membership view
    private int rejected;
    private long lost;
    private int accepted;

    /** Creates a cluster of {@code size} nodes with a converged view. */
    public TopicCluster(int size, long seed) {
        random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
        network = new VirtualNetwork(random);
        network.delay(HOP_NANOS, HOP_NANOS + HOP_NANOS / 10);
        network.after(COMPARE_NANOS, this::compareDigests);
        for (int i = 0; i < size; i++) add();
        relink();
    }

    private int add() {
        Node node = new Node(nodes.size());
        nodes.add(node);
        byName.put(node.self.name(), node.self);
        return node.index;
    }

    private void relink() {
        view = new ArrayList<>();
        for (Node node : nodes) if (!node.down || node.undetected) view.add(node);
        int[][] all = RingNeighbors.allLinks(
                view.stream().map(node -> node.self.name()).toList());
        for (int i = 0; i < view.size(); i++) {
            Node node = view.get(i);
            if (node.down) continue;
            Set<Integer> before = node.links;
            node.links = new LinkedHashSet<>();
            for (int link : all[i]) if (link != i) node.links.add(view.get(link).index);
            for (int removed : before) if (!node.links.contains(removed)) linked(node, removed, Status.FAILED);
            for (int added : node.links) if (!before.contains(added)) linked(node, added, Status.ALIVE);
        }
    }

    private void linked(Node node, int to, Status status) {
        Member member = nodes.get(to).self.withStatus(status, 0);
        Kind kind = status == Status.ALIVE ? Kind.JOINED : Kind.FAILED;
        Evidence evidence = new Evidence(
                network.nowNanos(), status, 0, member.name(), List.of(), List.of(), 0, null, 0, "links changed");
        handle(node, new Input.MembershipChanged<>(new MemberChanged(kind, member, null, evidence)));
    }

    // Test actions.

    public void loss(double probability) {
        network.loss(probability);
    }

    /** Adds a member, which all others know at once. */
    public int join() {
        int index = add();
        relink();
        return index;
    }

    /** Crashes a member. */
    public void crash(int node) {
        crash(List.of(node));
    }

    /** Crashes several members at once. */
    public void crash(List<Integer> members) {
        for (int node : members) {
            nodes.get(node).down = true;
            nodes.get(node).undetected = true;
        }
        List<Integer> crashed = List.copyOf(members);
        network.after(DETECTION_NANOS, () -> {
            for (int node : crashed) nodes.get(node).undetected = false;
            relink();
        });
    }

    /** Partitions the first {@code count} nodes from the others; 0 heals the partition. */
    public void partition(int count) {
        int[] side = new int[nodes.size()];
        for (int i = 0; i < count; i++) side[i] = 1;
        network.partition(side);
    }

    /** Stalls a node for the given time and queues its messages. */
    public void slow(int node, long nanos) {
        nodes.get(node).slowUntilNanos = network.nowNanos() + nanos;
    }

    public void publish(int node, Guarantee guarantee, byte[] bytes) {
        publish(node, "t", guarantee, bytes);
    }

    public void publish(int node, String topic, Guarantee guarantee, byte[] bytes) {
        TopicCommand command = new TopicCommand.Publish(topic, guarantee, RETENTION_MILLIS, bytes);
        handle(nodes.get(node), new Input.CommandReceived<>(0, command));
    }

    public Metrics metrics() {
        return metrics;
    }

    public void reset() {
        metrics = new Metrics();
    }

    public TopicProtocol topics(int node) {
        return nodes.get(node).topics;
    }

    public int accepted() {
        return accepted;
    }

    public int rejected() {
        return rejected;
    }

    /** Returns the number of messages reported lost because no other node retained them. */
    public long lost() {
        return lost;
    }

    public boolean isDown(int node) {
        return nodes.get(node).down;
    }

    /** Returns the messages of a source that a node delivered, in the order of delivery. */
    public List<Long> deliveries(int node, PublisherId publisher) {
        return nodes.get(node).deliveries.getOrDefault(publisher, List.of());
    }

    public Set<PublisherId> publishers() {
        return published.keySet();
    }

    /** Advances virtual time by {@code nanos}. */
    public void run(long nanos) {
        network.run(nanos);
    }

    // Emulates the digests piggybacked on probes: about once per second, each node compares with one random member.
    private void compareDigests() {
        network.after(COMPARE_NANOS, this::compareDigests);
        for (Node node : nodes) {
            if (node.down || random.nextBoolean()) continue;
            for (Address peer : node.samplePeers(1))
                if (node.topics.digest(network.nowNanos())
                        != nodes.get(index(peer)).topics.digest(network.nowNanos()))
                    handle(node, new Input.DigestMismatch<>(peer));
        }
    }

    private static int index(Address address) {
        return (int) address.low() - FIRST_ADDRESS;
    }

    private void arrive(Node from, Node to, byte[] bytes) {
        if (to.down) return;
        if (network.nowNanos() < to.slowUntilNanos) {
            network.at(to.slowUntilNanos, () -> arrive(from, to, bytes));
            return;
        }
        TopicMessage message = TopicMessage.decode(ByteBuffer.wrap(bytes));
        if (message instanceof TopicMessage.Payload) metrics.payloadsReceived++;
        handle(to, new Input.Received<>(from.address(), message));
    }

    private void handle(Node node, Input<TopicMessage, TopicCommand> input) {
        List<Effect<TopicMessage>> effects = new ArrayList<>();
        node.topics.handle(input, node, effects);
        if (node.topics.nextDeadlineNanos() <= network.nowNanos())
            node.topics.handle(new Input.Tick<>(), node, effects);
        for (Effect<TopicMessage> effect : effects) perform(node, effect);
        node.alarm.ringBy(node.topics.nextDeadlineNanos());
    }

    private void perform(Node node, Effect<TopicMessage> effect) {
        switch (effect) {
            case Effect.Send<TopicMessage>(Address to, TopicMessage message, boolean byStream) ->
                transmit(node.index, index(to), message, byStream);
            case Effect.Publish<TopicMessage>(Event event) -> {
                switch ((TopicEvent) event) {
                    case TopicEvent.Delivered delivered -> delivered(node, delivered);
                    case TopicEvent.Lost(PublisherId publisher, String topic, long first, long last, long nanos) ->
                        lost += last - first + 1;
                    case TopicEvent.LostOnUnknownTopics unknown -> lost += unknown.count();
                    case TopicEvent.Filtered filtered -> {}
                    case TopicEvent.Missed missed -> {}
                    case TopicEvent.CutOff cutOff -> {}
                }
            }
            case Effect.Broadcast<TopicMessage> unexpected ->
                throw new IllegalStateException("topics have their own trees");
            case Effect.AnnounceRings<TopicMessage> rings -> throw new AssertionError("topics have no rings");
            case Effect.RunAntiEntropy<TopicMessage> unexpected ->
                throw new IllegalStateException("topics start no anti-entropy for others");
            case Effect.NewGeneration<TopicMessage> unexpected ->
                throw new IllegalStateException("topics need no new generation");
            case Effect.Complete<TopicMessage> complete -> accepted++;
            case Effect.Reject<TopicMessage> reject -> rejected++;
        }
    }

    private void delivered(Node node, TopicEvent.Delivered delivered) {
        node.deliveries
                .computeIfAbsent(delivered.publisher(), key -> new ArrayList<>())
                .add(delivered.firstSequence());
        List<Long> times = published.computeIfAbsent(delivered.publisher(), key -> new ArrayList<>());
        if (delivered.hops() == 0) {
            times.add(network.nowNanos());
            return;
        }
        metrics.deliveries++;
        metrics.lastHop = Math.max(metrics.lastHop, delivered.hops());
        long at = times.get((int) delivered.firstSequence() - 1);
        if (at >= node.startNanos) metrics.latencies.add(network.nowNanos() - at);
    }

    private void transmit(int from, int to, TopicMessage message, boolean byStream) {
        int size = message.sizeBytes();
        if (message instanceof TopicMessage.Payload payload) {
            metrics.payloadsSent++;
            metrics.payloadBytes += payload.batch().runs().bodies().length;
        } else {
            metrics.controlBytes += size;
        }
        if (!network.connects(from, to)) return;
        ByteBuffer encoded = ByteBuffer.allocate(size);
        message.encode(encoded);
        if (encoded.hasRemaining()) throw new IllegalStateException("the size of " + message + " is wrong");
        Runnable arrival = () -> arrive(nodes.get(from), nodes.get(to), encoded.array());
        if (byStream) network.sendOnStream(from, to, arrival);
        else network.sendDatagram(from, to, arrival);
    }

    // Delivery guarantees.

    /**
     * Checks a publisher's guarantee on every node: no duplicates, FIFO order if requested, and, unless best-effort, no
     * gaps since the node started. Returns the violations.
     */
    public List<String> violations(PublisherId publisher) {
        List<String> violations = new ArrayList<>();
        List<Long> times = published.getOrDefault(publisher, List.of());
        for (int i = 0; i < nodes.size(); i++) {
            Node node = nodes.get(i);
            List<Long> deliveries = deliveries(i, publisher);
            Set<Long> distinct = new LinkedHashSet<>(deliveries);
            if (distinct.size() < deliveries.size()) violations.add(node.self.name() + " received a message twice");
            if (publisher.guarantee() == Guarantee.FIFO)
                for (int j = 1; j < deliveries.size(); j++)
                    if (deliveries.get(j) <= deliveries.get(j - 1))
                        violations.add(node.self.name() + " received " + deliveries.get(j) + " after "
                                + deliveries.get(j - 1));
            if (node.down || publisher.guarantee() == Guarantee.BEST_EFFORT) continue;
            int missing = 0;
            for (int j = 0; j < times.size(); j++)
                if (!distinct.contains(j + 1L) && times.get(j) >= node.startNanos - RETENTION_MILLIS * 900_000L)
                    missing++;
            if (missing > 0) violations.add(node.self.name() + " lacks " + missing + " of " + times.size());
        }
        return violations;
    }
}
