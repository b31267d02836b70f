package dev.grapevine.protocol;

import dev.grapevine.coordinates.CoordinateProtocol;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.topic.TopicProtocol;
import dev.grapevine.wire.Encodable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;

/**
 * Runs many nodes with a single {@link Protocol} in simulated time, for tests and studies. Messages travel as bytes.
 * Datagrams can be lost, repeated and reordered. Streams keep their order and break if the peer is unreachable. Every
 * run repeats exactly from its seed.
 *
 * <p>Membership is perfect but late: each node learns of a change within {@link #notice}, and a node behind a partition
 * counts as failed. Nodes {@link #probe} each other and compare digests, like real nodes.
 *
 * @param <P> the protocol's machine
 */
public final class ProtocolNet<M extends Encodable, C, P extends Protocol<M, C>> {
    /** Creates the machine for each start of a node. */
    public interface Maker<P> {
        /** @param self the node's name, address, and a generation that grows with each start */
        P make(Member self, SplittableGenerator random);
    }

    /** Observes a running net. */
    public interface Observer<M> {
        /** A node sends a message, which may get lost. */
        default void sent(int from, int to, M message, int sizeBytes) {}

        /** A node publishes an event. */
        default void published(int node, Event event) {}

        /** A node has handled an input and all its consequences. */
        default void handled(int node) {}
    }

    /** The answer to a command. */
    public static final class Reply {
        private @Nullable Object result;
        private @Nullable String refusal;

        /** Whether the command was answered or refused. */
        public boolean isDone() {
            return result != null || refusal != null;
        }

        /** The answer. */
        public Object result() {
            if (result == null) throw new IllegalStateException(refusal == null ? "no answer yet" : refusal);
            return result;
        }

        /** The reason of a refusal; null if the command was not refused. */
        public @Nullable String refusal() {
            return refusal;
        }
    }

    /** An event that a node published. */
    public record Published(int node, long atNanos, Event event) {}

    private sealed interface What {
        record Tick() implements What {}

        record Probe() implements What {}

        record Notice() implements What {}

        record Broken(int peer) implements What {}

        /** @param stream number of the pair's stream that carries it in order; -1 for a datagram */
        record Arrival(int from, byte[] bytes, int stream) implements What {}
    }

    private record Entry(long atNanos, long order, int node, int life, What what) implements Comparable<Entry> {
        @Override
        public int compareTo(Entry other) {
            int byTime = Long.compare(atNanos, other.atNanos);
            return byTime == 0 ? Long.compare(order, other.order) : byTime;
        }
    }

    private final class Node implements ProtocolContext {
        final int index;
        final SplittableGenerator random;
        Member self;
        P machine;
        boolean up = true;
        int group;
        long tickNanos = Long.MAX_VALUE;
        long noticeNanos = Long.MIN_VALUE;
        long suspendedUntilNanos;
        long sleptNanos; // how far its own clock is behind
        int live = 1;
        long driftMillis;
        WallClock clock = new WallClock();
        List<Member> members = List.of(); // as this node knows them, by index
        MemberSnapshot roster = MemberSnapshot.EMPTY;
        boolean rosterStale = true;

        Node(int index, Member self, SplittableGenerator random) {
            this.index = index;
            this.self = self;
            this.random = random;
            machine = maker.make(self, random.split());
        }

        @Override
        public long nowNanos() {
            return nowNanos - sleptNanos;
        }

        @Override
        public long epochMillis() {
            return nowNanos / 1_000_000 + driftMillis;
        }

        @Override
        public Member self() {
            return self;
        }

        @Override
        public @Nullable Member member(String name) {
            Integer known = byName.get(name);
            return known == null || known >= members.size() ? null : members.get(known);
        }

        @Override
        public int liveMembers() {
            return live;
        }

        @Override
        public List<Address> samplePeers(int count) {
            List<Address> drawn = new ArrayList<>();
            for (int draws = 0; drawn.size() < count && draws < 64 * count && members.size() > 1; draws++) {
                Member member = members.get(random.nextInt(members.size()));
                if (member.isLive() && !member.name().equals(self.name()) && !drawn.contains(member.address()))
                    drawn.add(member.address());
            }
            return drawn;
        }

        @Override
        public MemberSnapshot snapshot() {
            if (rosterStale) roster = MemberSnapshot.of(members, self.name());
            rosterStale = false;
            return roster;
        }

        @Override
        public MemberSnapshot freshSnapshot() {
            return snapshot();
        }

        @Override
        public int maxDatagramBytes() {
            return DATAGRAM_BYTES;
        }
    }

    private static final int DATAGRAM_BYTES = 1_200;

    private final Function<ByteBuffer, M> decoder;
    private final Maker<P> maker;
    private final SplittableGenerator random;
    private final List<Node> nodes = new ArrayList<>();
    private final Map<String, Integer> byName = new HashMap<>(); // looked up, never iterated
    private final Map<Integer, List<Member>> truths = new HashMap<>(); // by group; likewise
    private final Map<Long, Long> streamFreeNanos = new HashMap<>(); // by pair; likewise
    private final Map<Long, Integer> streamsBroken = new HashMap<>(); // by pair; likewise
    private final Map<Long, Reply> replies = new HashMap<>(); // likewise
    private final PriorityQueue<Entry> agenda = new PriorityQueue<>();
    private final List<Published> events = new ArrayList<>();
    private Observer<M> observer = new Observer<>() {};
    private BiPredicate<Integer, Integer> passes = (from, to) -> true;
    private double loss;
    private double duplicates;
    private long leastNanos = 200_000;
    private long mostNanos = 5_000_000;
    private long noticeNanos;
    private boolean tellsChanges = true;
    private long probeNanos = 1_000_000_000L;
    private long nowNanos;
    private long order;
    private long lastCommand;
    private long messages;
    private long bytes;

    /** @param decoder reads the bytes of one message */
    public ProtocolNet(Function<ByteBuffer, M> decoder, Maker<P> maker, long seed) {
        this.decoder = decoder;
        this.maker = maker;
        random = (SplittableGenerator)
                RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
    }

    // ---- the network

    /** Datagrams from the first node to the second are lost unless this predicate holds. */
    public void passes(BiPredicate<Integer, Integer> passes) {
        this.passes = passes;
    }

    /** Sets the share of datagrams that are lost. */
    public void loss(double share) {
        loss = share;
    }

    /** Sets the share of datagrams that arrive twice. */
    public void duplicates(double share) {
        duplicates = share;
    }

    /** Sets the shortest and longest delay of a message; 0.2 to 5 ms by default. */
    public void delay(long leastNanos, long mostNanos) {
        this.leastNanos = leastNanos;
        this.mostNanos = mostNanos;
    }

    /** Sets the time within which each node learns of a change; 0 by default. */
    public void notice(long nanos) {
        noticeNanos = nanos;
    }

    /** Whether nodes get an input for each change of a member, which is the default. Large nets are faster without. */
    public void reportChanges(boolean reports) {
        tellsChanges = reports;
    }

    /** Sets the time between probes; a second by default. After 0 there are no more probes. */
    public void probe(long nanos) {
        probeNanos = nanos;
    }

    /** Replaces the observer. */
    public void observe(Observer<M> observer) {
        this.observer = observer;
    }

    // ---- nodes and faults

    /** Adds a node and returns its index. The other nodes learn of it as time passes. */
    public int add() {
        int index = nodes.size();
        String name = "n" + index;
        Address address = Address.ipv4(0x0A00_0000 + index, 7946);
        Member self = new Member(name, 1, 0, Status.ALIVE, address, Tags.NONE, 1, 1);
        nodes.add(new Node(index, self, random.split()));
        byName.put(name, index);
        started(nodes.get(index));
        return index;
    }

    /** Adds this many nodes. */
    public void add(int count) {
        for (int i = 0; i < count; i++) add();
    }

    /** Stops a node without informing the others. */
    public void crash(int node) {
        nodes.get(node).up = false;
        membershipChanged();
    }

    /** Starts a new process of a node, even if the old one still runs. */
    public void restart(int index) {
        Node node = nodes.get(index);
        Member before = node.self;
        node.self = new Member(
                before.name(), before.generation() + 1, 0, Status.ALIVE, before.address(), before.tags(), 1, 1);
        node.machine = maker.make(node.self, node.random.split());
        node.clock = new WallClock();
        node.up = true;
        node.members = List.of();
        node.rosterStale = true;
        node.tickNanos = Long.MAX_VALUE;
        started(node);
    }

    private void started(Node node) {
        node.clock.update(node.epochMillis(), node.nowNanos());
        if (probeNanos > 0) plan(nowNanos + 1 + node.random.nextLong(probeNanos), node, new What.Probe());
        membershipChanged();
        settle(node);
    }

    /** Stops a node's input for a while, as if its process were stopped. Messages wait for it. */
    public void suspend(int node, long nanos) {
        nodes.get(node).suspendedUntilNanos = nowNanos + nanos;
    }

    /** Suspends a node's machine. Its own clock stops but the wall clock does not, and messages are lost. */
    public void sleep(int node, long nanos) {
        suspend(node, nanos);
        nodes.get(node).sleptNanos += nanos;
    }

    /** Moves node {@code i} to group {@code groups[i % groups.length]}. No message passes between groups. */
    public void partition(int... groups) {
        for (Node node : nodes) node.group = groups[node.index % groups.length];
        membershipChanged();
    }

    /** Ends every partition. */
    public void heal() {
        partition(0);
    }

    /** Breaks the stream from one node to another, with the loss of all messages on it. */
    public void breakStream(int from, int to) {
        streamsBroken.merge(pair(from, to), 1, Integer::sum);
        plan(nowNanos, nodes.get(from), new What.Broken(to));
    }

    private int streamsBroken(int from, int to) {
        return streamsBroken.getOrDefault(pair(from, to), 0);
    }

    private static long pair(int from, int to) {
        return (long) from << 32 | to;
    }

    /** Changes a node's tags. */
    public void tag(int index, Tags tags) {
        Node node = nodes.get(index);
        Member before = node.self;
        node.self = new Member(
                before.name(),
                before.generation(),
                before.incarnation() + 1,
                Status.ALIVE,
                before.address(),
                tags,
                1,
                1);
        membershipChanged();
    }

    /** Gives a node another port. Messages to the old one still reach it. */
    public void move(int index, int port) {
        Node node = nodes.get(index);
        Address address = Address.ipv4(0x0A00_0000 + index, port);
        node.self = node.self.withAddress(address, node.self.incarnation() + 1);
        membershipChanged();
    }

    /** Sets a node's wall clock; 0 is right. */
    public void drift(int node, long millis) {
        nodes.get(node).driftMillis = millis;
    }

    private void membershipChanged() {
        truths.clear();
        for (Node node : nodes) {
            long at = nowNanos + (noticeNanos == 0 ? 0 : random.nextLong(noticeNanos + 1));
            if (at == node.noticeNanos) continue;
            node.noticeNanos = at;
            plan(at, node, new What.Notice());
        }
    }

    private List<Member> truth(int group) {
        return truths.computeIfAbsent(group, ignored -> {
            List<Member> members = new ArrayList<>(nodes.size());
            for (Node node : nodes) {
                boolean reached = node.up && node.group == group;
                members.add(reached ? node.self : node.self.withStatus(Status.FAILED, node.self.incarnation()));
            }
            return members;
        });
    }

    private void notice(Node node) {
        node.noticeNanos = Long.MIN_VALUE;
        List<Member> before = node.members;
        List<Member> now = truth(node.group);
        node.members = now;
        node.rosterStale = true;
        node.live = 0;
        for (Member member : now) if (member.isLive()) node.live++;
        for (int i = 0; tellsChanges && i < now.size(); i++) {
            Member old = i < before.size() ? before.get(i) : null;
            Member member = now.get(i);
            if (!member.equals(old)) handle(node, new Input.MembershipChanged<>(change(old, member)));
        }
    }

    private MemberChanged change(@Nullable Member before, Member now) {
        Kind kind = before == null ? Kind.JOINED : Kind.UPDATED;
        if (!now.isLive()) kind = Kind.FAILED;
        else if (before != null && !before.isLive()) kind = Kind.RETURNED;
        Evidence evidence = new Evidence(
                nowNanos, now.status(), now.incarnation(), now.name(), List.of(), List.of(), 0, null, 0, "");
        return new MemberChanged(kind, now, before, evidence);
    }

    // ---- the application

    /** Passes a command to a node. */
    public Reply ask(int node, C command) {
        Reply reply = new Reply();
        long id = ++lastCommand;
        replies.put(id, reply);
        try {
            give(node, new Input.CommandReceived<>(id, command));
        } catch (IllegalArgumentException refused) {
            replies.remove(id);
            reply.refusal = String.valueOf(refused.getMessage());
        }
        return reply;
    }

    /** All events that nodes published, in order. */
    public List<Published> events() {
        return events;
    }

    // ---- time

    /** Lets {@code nanos} pass. */
    public void run(long nanos) {
        runUntil(nowNanos + nanos);
    }

    /** Lets time pass until {@code untilNanos}. */
    public void runUntil(long untilNanos) {
        for (Entry next; (next = agenda.peek()) != null && next.atNanos() <= untilNanos; ) {
            agenda.remove();
            nowNanos = next.atNanos();
            happen(next);
        }
        nowNanos = Math.max(nowNanos, untilNanos);
    }

    /** Lets time pass until the condition holds, at most {@code mostNanos}. Returns whether it holds. */
    public boolean runUntil(BooleanSupplier condition, long mostNanos) {
        long end = nowNanos + mostNanos;
        while (!condition.getAsBoolean()) {
            Entry next = agenda.peek();
            if (next == null || next.atNanos() > end) return false;
            runUntil(next.atNanos());
        }
        return true;
    }

    private void happen(Entry entry) {
        Node node = nodes.get(entry.node());
        if (entry.what() instanceof What.Arrival(int from, byte[] bytes, int stream)
                && stream >= 0
                && (!node.up || nodes.get(from).group != node.group)) breakStream(from, node.index);
        if (!node.up) return;
        if (nowNanos < node.suspendedUntilNanos) {
            if (node.sleptNanos > 0 && entry.what() instanceof What.Arrival) return;
            plan(node.suspendedUntilNanos, node, entry.life(), entry.what());
            return;
        }
        boolean sameLife = entry.life() == node.self.generation();
        switch (entry.what()) {
            case What.Tick() -> {
                if (!sameLife || node.tickNanos > nowNanos) return;
                node.tickNanos = Long.MAX_VALUE;
                handle(node, new Input.Tick<>());
            }
            case What.Probe() -> {
                if (!sameLife || probeNanos == 0) return;
                plan(nowNanos + probeNanos, node, new What.Probe());
                probe(node);
            }
            case What.Notice() -> notice(node);
            case What.Broken(int peer) -> {
                if (sameLife) handle(node, new Input.StreamFailed<>(address(peer)));
            }
            case What.Arrival(int from, byte[] encoded, int stream) -> {
                if (nodes.get(from).group == node.group && (stream < 0 || stream == streamsBroken(from, node.index)))
                    handle(node, new Input.Received<>(address(from), decoder.apply(ByteBuffer.wrap(encoded))));
            }
        }
    }

    private void probe(Node node) {
        List<Address> drawn = node.samplePeers(1);
        if (drawn.isEmpty()) return;
        Node peer = nodes.get(index(drawn.getFirst()));
        if (!peer.up || peer.group != node.group) return;
        if (node.machine instanceof TopicProtocol || node.machine instanceof CoordinateProtocol) {
            handle(node, new Input.BeforeProbe<>(peer.self.address()));
            long roundTripNanos = 2 * (leastNanos + random.nextLong(mostNanos - leastNanos + 1));
            handle(node, new Input.RttMeasured<>(peer.self, roundTripNanos));
        }
        if (node.machine.digest(node.nowNanos()) == peer.machine.digest(peer.nowNanos())) return;
        handle(node, new Input.DigestMismatch<>(address(peer.index)));
        handle(peer, new Input.DigestMismatch<>(address(node.index)));
    }

    /** Passes any input to a node. */
    public void give(int node, Input<M, C> input) {
        handle(nodes.get(node), input);
    }

    private void handle(Node node, Input<M, C> input) {
        long sleptNanos = node.clock.update(node.epochMillis(), node.nowNanos());
        if (sleptNanos != 0) handle(node, new Input.ClockJumped<>(sleptNanos));
        List<Effect<M>> effects = new ArrayList<>();
        node.machine.handle(input, node, effects);
        for (Effect<M> effect : effects) perform(node, effect);
        settle(node);
        observer.handled(node.index);
    }

    private void settle(Node node) {
        long deadline = node.machine.nextDeadlineNanos();
        if (deadline == Long.MAX_VALUE) return;
        long next = Math.max(nowNanos, deadline + node.sleptNanos);
        if (next >= node.tickNanos) return;
        node.tickNanos = next;
        plan(next, node, new What.Tick());
    }

    private void perform(Node node, Effect<M> effect) {
        switch (effect) {
            case Effect.Send<M>(Address to, M message, boolean byStream) -> send(node, index(to), message, byStream);
            case Effect.Broadcast<M>(M message) -> {
                for (Address to : node.snapshot().livePeers()) send(node, index(to), message, false);
            }
            case Effect.NewGeneration<M>() -> throw new AssertionError("no test needs a new generation");
            case Effect.Publish<M>(Event event) -> {
                events.add(new Published(node.index, nowNanos, event));
                observer.published(node.index, event);
            }
            case Effect.Complete<M>(long id, Object result) -> reply(id).result = result;
            case Effect.Reject<M>(long id, String reason) -> reply(id).refusal = reason;
        }
    }

    private Reply reply(long id) {
        Reply reply = replies.remove(id);
        if (reply == null) throw new IllegalStateException("command " + id + " was answered twice, or never given");
        return reply;
    }

    private void send(Node from, int to, M message, boolean byStream) {
        ByteBuffer encoded = ByteBuffer.allocate(message.sizeBytes());
        message.encode(encoded);
        if (encoded.hasRemaining()) throw new IllegalStateException("the size of " + message + " is wrong");
        messages++;
        bytes += encoded.capacity();
        observer.sent(from.index, to, message, encoded.capacity());
        if (to < 0 || to >= nodes.size()) return;
        Node peer = nodes.get(to);
        long at = nowNanos + leastNanos + random.nextLong(mostNanos - leastNanos + 1);
        What arrival = new What.Arrival(from.index, encoded.array(), byStream ? streamsBroken(from.index, to) : -1);
        if (byStream) {
            if (!peer.up || peer.group != from.group) {
                plan(at, from, new What.Broken(to));
                return;
            }
            long pair = pair(from.index, to);
            at = Math.max(at, streamFreeNanos.getOrDefault(pair, 0L) + 1);
            streamFreeNanos.put(pair, at);
            plan(at, peer, arrival);
            return;
        }
        if (!passes.test(from.index, to) || loss > 0 && random.nextDouble() < loss) return;
        plan(at, peer, arrival);
        if (duplicates > 0 && random.nextDouble() < duplicates) plan(at + mostNanos, peer, arrival);
    }

    private void plan(long atNanos, Node node, What what) {
        plan(atNanos, node, node.self.generation(), what);
    }

    private void plan(long atNanos, Node node, long life, What what) {
        agenda.add(new Entry(atNanos, order++, node.index, (int) life, what));
    }

    // ---- reading

    /** The machine of a node. */
    public P node(int node) {
        return nodes.get(node).machine;
    }

    /** A node's present view of its surroundings. */
    public ProtocolContext moment(int node) {
        return nodes.get(node);
    }

    /** Number of nodes that were ever added. */
    public int size() {
        return nodes.size();
    }

    public boolean isUp(int node) {
        return nodes.get(node).up;
    }

    /** The address of a node. */
    public Address address(int node) {
        return nodes.get(node).self.address();
    }

    /** The index of the node with that address; at least {@link #size} if there is none. */
    public int index(Address address) {
        return (int) address.low() - 0x0A00_0000;
    }

    public long nowNanos() {
        return nowNanos;
    }

    /** Messages sent since the start, lost ones included. */
    public long messages() {
        return messages;
    }

    /** Bytes of these messages. */
    public long bytes() {
        return bytes;
    }

    /** A random generator for the test's own decisions. */
    public RandomGenerator random() {
        return random;
    }
}
