package dev.grapevine.sim.broadcast;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.Guarantee;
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
import dev.grapevine.sim.Quantile;
import dev.grapevine.topic.PublisherId;
import dev.grapevine.topic.RingNeighbors;
import dev.grapevine.topic.TopicCommand;
import dev.grapevine.topic.TopicEvent;
import dev.grapevine.topic.TopicMessage;
import dev.grapevine.topic.TopicProtocol;
import dev.grapevine.topic.TopicSettings;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;

/**
 * Runs many {@link TopicProtocol} in virtual time. Links carry the encoded bytes, lose each message with the same probability,
 * and take a hop's time and up to a tenth more. All nodes share one view, but a crash becomes known only after
 * {@link #DETECTION_NANOS}.
 */
public final class TopicCluster {
    /** From a crash until the links of the other nodes change. */
    public static final long DETECTION_NANOS = 3_000_000_000L;

    private static final long HOP_NANOS = 1_000_000;
    private static final int RETENTION_MILLIS = 60_000;
    private static final long ROUND_TRIP_NANOS = 2_000_000;
    private static final long KEPT_BYTES = 32 << 20;
    private static final long DAY_NANOS = 86_400_000_000_000L;
    private static final int DATAGRAM_BYTES = 1_300;
    private static final int FIRST_ADDRESS = 0x0A00_0000;

    /** The measurements between two calls of {@link #reset}. */
    public static final class Measures {
        long payloadsSent;
        long payloadsReceived;
        long payloadBytes;
        long controlSent;
        long controlBytes;
        long deliveries;
        int lastHop;
        long hops;
        final List<Long> latencies = new ArrayList<>();

        public long payloadsSent() {
            return payloadsSent;
        }

        public long controlSent() {
            return controlSent;
        }

        /** The hops of all deliveries together. */
        public long hops() {
            return hops;
        }

        public long deliveries() {
            return deliveries;
        }

        /** Payloads that arrived, for each delivery. */
        public double receivedPerDelivery() {
            return payloadsReceived / (double) deliveries;
        }

        /** Payloads sent, including lost ones, for each delivery. */
        public double sentPerDelivery() {
            return payloadsSent / (double) deliveries;
        }

        public double controlPerDelivery() {
            return controlSent / (double) deliveries;
        }

        public double controlBytesPerDelivery() {
            return controlBytes / (double) deliveries;
        }

        public int lastHop() {
            return lastHop;
        }

        /** A quantile of the time from publishing to delivery, milliseconds. */
        public double latencyMillis(double quantile) {
            if (latencies.isEmpty()) return 0;
            latencies.sort(null);
            return latencies.get(Quantile.index(latencies.size(), quantile)) / 1e6;
        }
    }

    private sealed interface What {
        record Arrival(int from, byte[] bytes) implements What {}

        record Wake() implements What {}

        record Detected(List<Integer> crashed) implements What {}
    }

    private record Entry(long at, long order, int to, What what) implements Comparable<Entry> {
        @Override
        public int compareTo(Entry other) {
            int byTime = Long.compare(at, other.at);
            return byTime == 0 ? Long.compare(order, other.order) : byTime;
        }
    }

    private final class Node implements ProtocolContext {
        final int index;
        final Member self;
        final TopicProtocol topics;
        final Map<PublisherId, List<Long>> deliveries = new LinkedHashMap<>();
        final long bornNanos = nowNanos;
        Set<Integer> links = Set.of();
        long wakeNanos = Long.MAX_VALUE;
        long slowUntilNanos;
        boolean down;
        boolean undetected; // down, but not yet detected

        Node(int index) {
            this.index = index;
            Address address = Address.ipv4(FIRST_ADDRESS + index, 7946);
            self = new Member("node-" + index, 1, 0, Status.ALIVE, address, Tags.NONE, 1, 1);
            topics =
                    new TopicProtocol(self.name(), 1, new TopicSettings(ROUND_TRIP_NANOS, KEPT_BYTES, DAY_NANOS, true));
        }

        @Override
        public long nowNanos() {
            return nowNanos;
        }

        @Override
        public long epochMillis() {
            return nowNanos / 1_000_000;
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
            return known.size();
        }

        @Override
        public List<Address> samplePeers(int count) {
            Node other = known.get(random.nextInt(known.size()));
            return other == this || other.down || !reaches(index, other.index) ? List.of() : List.of(other.address());
        }

        @Override
        public MemberSnapshot snapshot() {
            return MemberSnapshot.EMPTY; // the swarm sets the links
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
    private final PriorityQueue<Entry> agenda = new PriorityQueue<>();
    private final Map<PublisherId, List<Long>> published = new LinkedHashMap<>(); // times, by sequence - 1
    private Measures measures = new Measures();
    private List<Node> known = List.of(); // those in everybody's view
    private long nowNanos;
    private long order;
    private double loss;
    private int[] island = new int[0];
    private long comparedNanos;
    private int refused;
    private long lost;
    private int accepted;

    /** A swarm of {@code size} nodes that all know each other. */
    public TopicCluster(int size, long seed) {
        random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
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
        known = new ArrayList<>();
        for (Node node : nodes) if (!node.down || node.undetected) known.add(node);
        int[][] all =
                RingNeighbors.all(known.stream().map(node -> node.self.name()).toList());
        for (int i = 0; i < known.size(); i++) {
            Node node = known.get(i);
            if (node.down) continue;
            Set<Integer> before = node.links;
            node.links = new LinkedHashSet<>();
            for (int link : all[i]) if (link != i) node.links.add(known.get(link).index);
            for (int gone : before) if (!node.links.contains(gone)) linked(node, gone, Status.FAILED);
            for (int come : node.links) if (!before.contains(come)) linked(node, come, Status.ALIVE);
        }
    }

    private void linked(Node node, int to, Status status) {
        Member member = nodes.get(to).self.withStatus(status, 0);
        Kind kind = status == Status.ALIVE ? Kind.JOINED : Kind.FAILED;
        Evidence evidence =
                new Evidence(nowNanos, status, 0, member.name(), List.of(), List.of(), 0, null, 0, "links changed");
        give(node, new Input.MembershipChanged<>(new MemberChanged(kind, member, null, evidence)));
    }

    // ---- actions of a test

    public void loss(double share) {
        loss = share;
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
        agenda.add(new Entry(
                nowNanos + DETECTION_NANOS, order++, members.getFirst(), new What.Detected(List.copyOf(members))));
    }

    /** Cuts the first {@code count} nodes off from the others; 0 heals the cut. */
    public void partition(int count) {
        island = new int[nodes.size()];
        for (int i = 0; i < count; i++) island[i] = 1;
    }

    /** Stops a node from taking inputs for a while. Its messages wait. */
    public void slow(int node, long nanos) {
        nodes.get(node).slowUntilNanos = nowNanos + nanos;
    }

    public void publish(int node, Guarantee guarantee, byte[] bytes) {
        publish(node, "t", guarantee, bytes);
    }

    public void publish(int node, String topic, Guarantee guarantee, byte[] bytes) {
        TopicCommand command = new TopicCommand.Publish(topic, guarantee, RETENTION_MILLIS, bytes);
        give(nodes.get(node), new Input.CommandReceived<>(0, command));
    }

    public Measures measures() {
        return measures;
    }

    public void reset() {
        measures = new Measures();
    }

    public long nowNanos() {
        return nowNanos;
    }

    public TopicProtocol topics(int node) {
        return nodes.get(node).topics;
    }

    public int accepted() {
        return accepted;
    }

    public int refused() {
        return refused;
    }

    /** Messages that nodes gave up because every other node had dropped them. */
    public long lost() {
        return lost;
    }

    public int size() {
        return nodes.size();
    }

    public boolean isDown(int node) {
        return nodes.get(node).down;
    }

    /** The messages of a source that a node delivered, in the order of delivery. */
    public List<Long> deliveries(int node, PublisherId source) {
        return nodes.get(node).deliveries.getOrDefault(source, List.of());
    }

    public Set<PublisherId> sources() {
        return published.keySet();
    }

    /** Runs for this much virtual time. */
    public void run(long nanos) {
        long end = nowNanos + nanos;
        while (true) {
            long compare = comparedNanos + 500_000_000L;
            Entry next = agenda.peek();
            long at = Math.min(next == null ? Long.MAX_VALUE : next.at(), compare);
            if (at > end) break;
            nowNanos = Math.max(nowNanos, at);
            if (next == null || next.at() > compare) {
                comparedNanos = compare;
                compareDigests();
            } else {
                agenda.poll();
                happen(next);
            }
        }
        nowNanos = end;
    }

    // As probes do: every second each node compares digests with one random member.
    private void compareDigests() {
        for (Node node : nodes) {
            if (node.down || random.nextBoolean()) continue;
            for (Address peer : node.samplePeers(1))
                if (node.topics.digest(nowNanos)
                        != nodes.get(index(peer)).topics.digest(nowNanos)) give(node, new Input.DigestMismatch<>(peer));
        }
    }

    private boolean reaches(int from, int to) {
        if (island.length == 0) return true;
        int a = from < island.length ? island[from] : 0;
        int b = to < island.length ? island[to] : 0;
        return a == b;
    }

    private static int index(Address address) {
        return (int) address.low() - FIRST_ADDRESS;
    }

    private void happen(Entry entry) {
        Node node = nodes.get(entry.to());
        switch (entry.what()) {
            case What.Detected(List<Integer> crashed) -> {
                for (int one : crashed) nodes.get(one).undetected = false;
                relink();
            }
            case What.Arrival(int from, byte[] bytes) -> {
                if (node.down) return;
                if (nowNanos < node.slowUntilNanos) {
                    agenda.add(new Entry(node.slowUntilNanos, order++, entry.to(), entry.what()));
                    return;
                }
                TopicMessage message = TopicMessage.decode(ByteBuffer.wrap(bytes));
                if (message instanceof TopicMessage.Payload) measures.payloadsReceived++;
                give(node, new Input.Received<>(nodes.get(from).address(), message));
            }
            case What.Wake() -> {
                if (node.wakeNanos != entry.at() || node.down) return;
                node.wakeNanos = Long.MAX_VALUE;
                give(node, new Input.Tick<>());
            }
        }
    }

    private void give(Node node, Input<TopicMessage, TopicCommand> input) {
        List<Effect<TopicMessage>> effects = new ArrayList<>();
        node.topics.handle(input, node, effects);
        if (node.topics.nextDeadlineNanos() <= nowNanos) node.topics.handle(new Input.Tick<>(), node, effects);
        for (Effect<TopicMessage> effect : effects) perform(node, effect);
        long next = node.topics.nextDeadlineNanos();
        if (next >= node.wakeNanos || next == Long.MAX_VALUE) return;
        node.wakeNanos = Math.max(next, nowNanos);
        agenda.add(new Entry(node.wakeNanos, order++, node.index, new What.Wake()));
    }

    private void perform(Node node, Effect<TopicMessage> effect) {
        switch (effect) {
            case Effect.Send<TopicMessage>(Address to, TopicMessage message, boolean byStream) ->
                carry(node.index, index(to), message, byStream);
            case Effect.Publish<TopicMessage>(Event event) -> {
                switch ((TopicEvent) event) {
                    case TopicEvent.Delivered delivered -> delivered(node, delivered);
                    case TopicEvent.Lost(PublisherId source, long first, long last) -> lost += last - first + 1;
                    case TopicEvent.Missed longAway -> {}
                }
            }
            case Effect.Broadcast<TopicMessage> never -> throw new IllegalStateException("topics have their own trees");
            case Effect.NewGeneration<TopicMessage> never ->
                throw new IllegalStateException("topics need no new generation");
            case Effect.Complete<TopicMessage> answer -> accepted++;
            case Effect.Reject<TopicMessage> refusal -> refused++;
        }
    }

    private void delivered(Node node, TopicEvent.Delivered delivered) {
        node.deliveries
                .computeIfAbsent(delivered.publisher(), key -> new ArrayList<>())
                .add(delivered.sequence());
        List<Long> times = published.computeIfAbsent(delivered.publisher(), key -> new ArrayList<>());
        if (delivered.hops() == 0) {
            times.add(nowNanos);
            return;
        }
        measures.deliveries++;
        measures.lastHop = Math.max(measures.lastHop, delivered.hops());
        measures.hops += delivered.hops();
        long at = times.get((int) delivered.sequence() - 1);
        if (at >= node.bornNanos) measures.latencies.add(nowNanos - at);
    }

    private void carry(int from, int to, TopicMessage message, boolean byStream) {
        int size = message.sizeBytes();
        if (message instanceof TopicMessage.Payload payload) {
            measures.payloadsSent++;
            measures.payloadBytes += payload.bytes().length;
        } else {
            measures.controlSent++;
            measures.controlBytes += size;
        }
        if (!byStream && loss > 0 && random.nextDouble() < loss || !reaches(from, to)) return;
        ByteBuffer encoded = ByteBuffer.allocate(size);
        message.encode(encoded);
        if (encoded.hasRemaining()) throw new IllegalStateException("the size of " + message + " is wrong");
        long at = nowNanos + HOP_NANOS + random.nextLong(HOP_NANOS / 10);
        agenda.add(new Entry(at, order++, to, new What.Arrival(from, encoded.array())));
    }

    // ---- guarantees

    /**
     * Checks the guarantee of {@code source} on every node that is up: no duplicates, the order, and, unless it is
     * best-effort, that nothing is missing since the node started. Returns what is broken, empty if nothing is.
     */
    public List<String> broken(PublisherId source) {
        List<String> broken = new ArrayList<>();
        List<Long> times = published.getOrDefault(source, List.of());
        for (int i = 0; i < nodes.size(); i++) {
            Node node = nodes.get(i);
            List<Long> deliveries = deliveries(i, source);
            Set<Long> distinct = new LinkedHashSet<>(deliveries);
            if (distinct.size() < deliveries.size()) broken.add(node.self.name() + " heard a message twice");
            if (source.guarantee() == Guarantee.FIFO)
                for (int j = 1; j < deliveries.size(); j++)
                    if (deliveries.get(j) <= deliveries.get(j - 1))
                        broken.add(
                                node.self.name() + " heard " + deliveries.get(j) + " after " + deliveries.get(j - 1));
            if (node.down || source.guarantee() == Guarantee.BEST_EFFORT) continue;
            int missing = 0;
            for (int j = 0; j < times.size(); j++)
                if (!distinct.contains(j + 1L) && times.get(j) >= node.bornNanos - RETENTION_MILLIS * 900_000L)
                    missing++;
            if (missing > 0) broken.add(node.self.name() + " lacks " + missing + " of " + times.size());
        }
        return broken;
    }
}
