package dev.grapevine.protocol;

import dev.grapevine.coordinates.engine.CoordinateProtocol;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.VirtualNetwork;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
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
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;

/**
 * Runs many nodes of a single {@link Protocol} on a {@link VirtualNetwork}. Messages travel as bytes. Streams fail if the
 * peer is unreachable.
 *
 * <p>Membership is accurate but delayed: each node learns of a change within {@link #detectionDelay}, and a node behind
 * a partition counts as failed. Nodes {@link #probeInterval} each other and compare digests, like real nodes.
 *
 * @param <P> the protocol
 */
public final class ProtocolNet<M extends Encodable, C, P extends Protocol<M, C>> {
    /** Creates the protocol instance each time a node starts. */
    public interface Factory<P> {
        /** Creates the protocol. The generation of {@code self} increases with each restart. */
        P create(Member self, SplittableGenerator random);
    }

    /** Callbacks for observing the simulation. */
    public interface Observer<M> {
        /** Called when a node sends a message, which may be lost. */
        default void sent(int from, int to, M message, int sizeBytes) {}

        /** Called when a node publishes an event. */
        default void published(int node, Event event) {}

        /** Called after a node has handled an input and performed its effects. */
        default void handled(int node) {}
    }

    /** The result of a command. */
    public static final class Reply {
        private @Nullable Object result;
        private @Nullable String rejection;

        /** Returns whether the command has completed or was rejected. */
        public boolean isDone() {
            return result != null || rejection != null;
        }

        public Object result() {
            if (result == null) throw new IllegalStateException(rejection == null ? "not completed yet" : rejection);
            return result;
        }

        /** Returns why the command was rejected; null if it was not. */
        public @Nullable String rejection() {
            return rejection;
        }
    }

    /**
     * A message that has reached its receiver's host.
     *
     * @param message decodes it
     * @param deliver passes it to the receiver, if that can still be reached
     */
    public record Arrival<M>(int from, int to, boolean isReliable, Supplier<M> message, Runnable deliver) {
        @Override
        public String toString() {
            return "n" + from + " -> n" + to + (isReliable ? " on a stream: " : ": ") + message.get();
        }
    }

    /** An event that a node published. */
    public record Published(int node, long atNanos, Event event) {}

    private final class Node implements ProtocolContext {
        final int index;
        final SplittableGenerator random;
        Member self;
        P machine;
        boolean up = true;
        final VirtualNetwork.Alarm alarm =
                network.alarm(() -> whenRunning(this, () -> handle(this, new Input.Tick<>())));
        long membershipUpdateAtNanos = Long.MIN_VALUE;
        long pausedUntilNanos;
        boolean wasMissed; // and has not reached a peer since
        long suspendedNanos; // total time suspended, by which its monotonic clock lags
        int liveCount = 1;
        long skewMillis;
        WallClock clock = new WallClock();
        List<Member> members = List.of(); // this node's view, by node index
        MemberSnapshot snapshot = MemberSnapshot.EMPTY;
        boolean snapshotStale = true;

        Node(int index, Member self, SplittableGenerator random) {
            this.index = index;
            this.self = self;
            this.random = random;
            machine = factory.create(self, random.split());
        }

        @Override
        public long nowNanos() {
            return network.nowNanos() - suspendedNanos;
        }

        @Override
        public long epochMillis() {
            return network.nowNanos() / 1_000_000 + skewMillis;
        }

        @Override
        public Member self() {
            return self;
        }

        @Override
        public @Nullable Member member(String name) {
            Integer index = indexByName.get(name);
            return index == null || index >= members.size() ? null : members.get(index);
        }

        @Override
        public int liveMembers() {
            return liveCount;
        }

        @Override
        public List<Address> samplePeers(int count) {
            List<Address> sampled = new ArrayList<>();
            for (int attempts = 0; sampled.size() < count && attempts < 64 * count && members.size() > 1; attempts++) {
                Member member = members.get(random.nextInt(members.size()));
                if (member.isLive() && !member.name().equals(self.name()) && !sampled.contains(member.address()))
                    sampled.add(member.address());
            }
            return sampled;
        }

        @Override
        public List<Member> livePeersInArc(long start, long length) {
            return inArc(members, start, length).stream()
                    .filter(member -> member.isLive() && !member.name().equals(self.name()))
                    .toList();
        }

        @Override
        public boolean hasLiveMemberAt(Address address) {
            return snapshot().livePeers().contains(address);
        }

        @Override
        public MemberSnapshot snapshot() {
            if (snapshotStale) snapshot = MemberSnapshot.of(members, self.name());
            snapshotStale = false;
            return snapshot;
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
    private final Factory<P> factory;
    private final SplittableGenerator random;
    private final List<Node> nodes = new ArrayList<>();
    private final Map<String, Integer> indexByName =
            new HashMap<>(); // No map here is iterated, so hash order cannot affect a run.
    private final Map<Integer, List<Member>> groupViews = new HashMap<>(); // by partition group
    private final Map<Long, Integer> streamFailures = new HashMap<>(); // by node pair
    private final Map<Long, Reply> replies = new HashMap<>(); // by command id
    private final VirtualNetwork network;
    private final List<Published> events = new ArrayList<>();
    private Observer<M> observer = new Observer<>() {};
    private Consumer<Arrival<M>> interceptor = arrival -> arrival.deliver().run();
    private long detectionDelayNanos;
    private boolean reportsChanges = true;
    private long probeIntervalNanos = 1_000_000_000L;
    private long lastCommandId;
    private long messages;
    private long bytes;

    /**
     * Creates an empty network.
     *
     * @param decoder decodes one message
     */
    public ProtocolNet(Function<ByteBuffer, M> decoder, Factory<P> factory, long seed) {
        this.decoder = decoder;
        this.factory = factory;
        random = (SplittableGenerator)
                RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
        network = new VirtualNetwork(random);
    }

    /** Returns the members at the {@code length} positions after {@code start} on the ring of name hashes, in that order. */
    static List<Member> inArc(List<Member> members, long start, long length) {
        ToLongFunction<Member> distance = member -> MemberHashes.hash(member.name()) - start - 1;
        return members.stream()
                .filter(member -> Long.compareUnsigned(distance.applyAsLong(member), length) < 0)
                .sorted(Comparator.comparing(distance::applyAsLong, Long::compareUnsigned))
                .toList();
    }

    // ---- the network

    /** Returns the links, to change their delay or loss. Partition the nodes with {@link #partition}, so that they notice. */
    public VirtualNetwork network() {
        return network;
    }

    /** Sets the maximum delay until a node learns of a membership change; 0 by default. */
    public void detectionDelay(long nanos) {
        detectionDelayNanos = nanos;
    }

    /**
     * Sets whether nodes receive a {@code MembershipChanged} input for each change; true by default. Disabling it
     * speeds up large networks.
     */
    public void reportChanges(boolean enabled) {
        reportsChanges = enabled;
    }

    /** Sets the probe interval; one second by default. 0 disables probing. */
    public void probeInterval(long nanos) {
        probeIntervalNanos = nanos;
    }

    /** Replaces the observer. */
    public void observe(Observer<M> observer) {
        this.observer = observer;
    }

    /** Passes each message to {@code interceptor} instead of delivering it. */
    public void intercept(Consumer<Arrival<M>> interceptor) {
        this.interceptor = interceptor;
    }

    // ---- nodes and faults

    /** Adds a node and returns its index. The other nodes learn of it as time passes. */
    public int add() {
        return addWithGeneration(1);
    }

    /** Like {@link #add()}, for a node that has run before. */
    public int addWithGeneration(long generation) {
        int index = nodes.size();
        String name = "n" + index;
        Address address = Address.ipv4(0x0A00_0000 + index, 7946);
        Member self = new Member(name, generation, 0, Status.ALIVE, address, Tags.NONE, 1, 1);
        nodes.add(new Node(index, self, random.split()));
        indexByName.put(name, index);
        onStarted(nodes.get(index));
        return index;
    }

    /** Adds {@code count} nodes. */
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
        restart(index, nodes.get(index).self.generation() + 1);
    }

    /** Like {@link #restart(int)}. The generation of a real process is the time of its start. */
    public void restart(int index, long generation) {
        Node node = nodes.get(index);
        Member before = node.self;
        node.self = new Member(before.name(), generation, 0, Status.ALIVE, before.address(), before.tags(), 1, 1);
        node.machine = factory.create(node.self, node.random.split());
        node.clock = new WallClock();
        node.up = true;
        node.members = List.of();
        node.snapshotStale = true;
        node.alarm.cancel();
        onStarted(node);
    }

    private void onStarted(Node node) {
        node.clock.update(node.epochMillis(), node.nowNanos());
        if (probeIntervalNanos > 0)
            schedule(network.nowNanos() + 1 + node.random.nextLong(probeIntervalNanos), node, () -> runProbe(node));
        membershipChanged();
        scheduleTick(node);
    }

    /** Pauses a node's process, like SIGSTOP. Its messages are queued. */
    public void pause(int node, long nanos) {
        nodes.get(node).pausedUntilNanos = network.nowNanos() + nanos;
    }

    /** Suspends a node's host. Its monotonic clock stops but the wall clock does not, and messages are lost. It then learns that it was declared failed. */
    public void suspend(int node, long nanos) {
        pause(node, nanos);
        nodes.get(node).suspendedNanos += nanos;
        nodes.get(node).wasMissed = true;
    }

    /** Moves node {@code i} to group {@code groups[i % groups.length]}. No message passes between groups. */
    public void partition(int... groups) {
        network.partition(groups);
        membershipChanged();
    }

    /** Ends every partition. */
    public void heal() {
        partition(0);
    }

    /** Breaks the stream from one node to another, with the loss of all messages on it. */
    public void breakStream(int from, int to) {
        streamFailures.merge(pair(from, to), 1, Integer::sum);
        failStream(nodes.get(from), to, 0);
    }

    private int streamFailures(int from, int to) {
        return streamFailures.getOrDefault(pair(from, to), 0);
    }

    private static long pair(int from, int to) {
        return (long) from << 32 | to;
    }

    /** Changes a node's tags. */
    public void setTags(int index, Tags tags) {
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

    /** Changes a node's advertised port. Messages to the old port still reach it. */
    public void changePort(int index, int port) {
        Node node = nodes.get(index);
        Address address = Address.ipv4(0x0A00_0000 + index, port);
        node.self = node.self.withAddress(address, node.self.incarnation() + 1);
        membershipChanged();
    }

    /** Sets the skew of a node's wall clock. */
    public void skewClock(int node, long millis) {
        nodes.get(node).skewMillis = millis;
    }

    private void membershipChanged() {
        groupViews.clear();
        for (Node node : nodes) {
            long at = network.nowNanos() + (detectionDelayNanos == 0 ? 0 : random.nextLong(detectionDelayNanos + 1));
            if (at == node.membershipUpdateAtNanos) continue;
            node.membershipUpdateAtNanos = at;
            network.at(at, () -> whenRunning(node, () -> updateMembership(node)));
        }
    }

    private List<Member> groupView(int group) {
        return groupViews.computeIfAbsent(group, ignored -> {
            List<Member> members = new ArrayList<>(nodes.size());
            for (Node node : nodes) {
                boolean reachable = node.up && network.group(node.index) == group;
                members.add(reachable ? node.self : node.self.withStatus(Status.FAILED, node.self.incarnation()));
            }
            return members;
        });
    }

    private void updateMembership(Node node) {
        node.membershipUpdateAtNanos = Long.MIN_VALUE;
        List<Member> before = node.members;
        List<Member> current = groupView(network.group(node.index));
        node.members = current;
        node.snapshotStale = true;
        node.liveCount = 0;
        for (Member member : current) if (member.isLive()) node.liveCount++;
        for (int i = 0; reportsChanges && i < current.size(); i++) {
            Member old = i < before.size() ? before.get(i) : null;
            Member member = current.get(i);
            if (!member.equals(old)) handle(node, new Input.MembershipChanged<>(change(old, member)));
        }
    }

    private MemberChanged change(@Nullable Member before, Member after) {
        Kind kind = before == null ? Kind.JOINED : Kind.UPDATED;
        if (!after.isLive()) kind = Kind.FAILED;
        else if (before != null && !before.isLive()) kind = Kind.RETURNED;
        return change(kind, before, after);
    }

    /** Tells a node that it has reaped another, which stays in its member list all the same. */
    public void reportReaped(int node, int other) {
        Member member = nodes.get(other).self;
        inject(node, new Input.MembershipChanged<>(change(Kind.REAPED, member, member)));
    }

    private MemberChanged change(Kind kind, @Nullable Member before, Member after) {
        Evidence evidence = new Evidence(
                network.nowNanos(),
                after.status(),
                after.incarnation(),
                after.name(),
                List.of(),
                List.of(),
                0,
                null,
                0,
                "");
        return new MemberChanged(kind, after, before, evidence);
    }

    // ---- the application

    /** Passes a command to a node. */
    public Reply submit(int node, C command) {
        Reply reply = new Reply();
        long id = ++lastCommandId;
        replies.put(id, reply);
        try {
            inject(node, new Input.CommandReceived<>(id, command));
        } catch (IllegalArgumentException | CommandRejectedException e) {
            replies.remove(id);
            reply.rejection = String.valueOf(e.getMessage());
        }
        return reply;
    }

    /** Returns all events that nodes published, in order. */
    public List<Published> events() {
        return events;
    }

    // ---- time

    /** Advances time by {@code nanos}. */
    public void run(long nanos) {
        runUntil(network.nowNanos() + nanos);
    }

    /** Advances time to {@code untilNanos}. */
    public void runUntil(long untilNanos) {
        network.runUntil(untilNanos);
    }

    /** Advances time until the condition holds, by at most {@code timeoutNanos}. Returns whether it holds. */
    public boolean runUntil(BooleanSupplier condition, long timeoutNanos) {
        return network.runUntil(condition, timeoutNanos);
    }

    private void runProbe(Node node) {
        if (probeIntervalNanos == 0) return;
        schedule(network.nowNanos() + probeIntervalNanos, node, () -> runProbe(node));
        List<Address> sampled = node.samplePeers(1);
        if (sampled.isEmpty()) return;
        Node peer = nodes.get(index(sampled.getFirst()));
        if (!reaches(node, peer)) return;
        if (node.machine instanceof TopicProtocol || node.machine instanceof CoordinateProtocol) {
            handle(node, new Input.BeforeProbe<>(peer.self.address()));
            long roundTripNanos = 2 * network.nextDelayNanos();
            handle(node, new Input.RttMeasured<>(peer.self, roundTripNanos));
        }
        if (node.wasMissed) {
            node.wasMissed = false;
            handle(node, new Input.MembershipChanged<>(new MembershipEvent.SelfDeclaredFailed(peer.self.address())));
        }
        if (node.machine.digest(node.nowNanos()) == peer.machine.digest(peer.nowNanos())) return;
        handle(node, new Input.DigestMismatch<>(address(peer.index)));
        handle(peer, new Input.DigestMismatch<>(address(node.index)));
    }

    /** Passes any input to a node. */
    public void inject(int node, Input<M, C> input) {
        handle(nodes.get(node), input);
    }

    private void handle(Node node, Input<M, C> input) {
        long suspendedNanos = node.clock.update(node.epochMillis(), node.nowNanos());
        if (suspendedNanos != 0) handle(node, new Input.ClockJumped<>(suspendedNanos));
        List<Effect<M>> effects = new ArrayList<>();
        node.machine.handle(input, node, effects);
        for (Effect<M> effect : effects) perform(node, effect);
        scheduleTick(node);
        observer.handled(node.index);
    }

    private void scheduleTick(Node node) {
        long deadline = node.machine.nextDeadlineNanos();
        if (deadline != Long.MAX_VALUE) node.alarm.ringBy(deadline + node.suspendedNanos);
    }

    private void perform(Node node, Effect<M> effect) {
        switch (effect) {
            case Effect.Send<M>(Address to, M message, boolean byStream) -> send(node, index(to), message, byStream);
            case Effect.Broadcast<M>(M message) -> {
                for (Address to : node.snapshot().livePeers()) send(node, index(to), message, false);
            }
            case Effect.AnnounceRings<M> rings -> throw new AssertionError("rings are tested on the testkit");
            case Effect.RunAntiEntropy<M> unused -> {} // each node has a single protocol here
            case Effect.NewGeneration<M>() -> throw new AssertionError("no test needs a new generation");
            case Effect.Publish<M>(Event event) -> {
                events.add(new Published(node.index, network.nowNanos(), event));
                observer.published(node.index, event);
            }
            case Effect.Complete<M>(long id, Object result) -> reply(id).result = result;
            case Effect.Reject<M> reject -> reply(reject.id()).rejection = reject.message();
        }
    }

    private Reply reply(long id) {
        Reply reply = replies.remove(id);
        if (reply == null) throw new IllegalStateException("command " + id + " is unknown or was completed twice");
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
        byte[] array = encoded.array();
        Supplier<M> decoded = () -> decoder.apply(ByteBuffer.wrap(array));
        Runnable receive = () -> handle(peer, new Input.Received<>(address(from.index), decoded.get()));
        Function<Runnable, Runnable> intercepted =
                deliver -> () -> interceptor.accept(new Arrival<>(from.index, to, byStream, decoded, deliver));
        if (!byStream)
            network.sendDatagram(from.index, to, intercepted.apply(() -> {
                if (reaches(from, peer)) arrive(peer, receive);
            }));
        else if (!reaches(from, peer)) failStream(from, to, network.nextDelayNanos());
        else {
            int stream = streamFailures(from.index, to);
            network.sendOnStream(from.index, to, intercepted.apply(() -> {
                if (!reaches(from, peer)) breakStream(from.index, to);
                arrive(peer, () -> {
                    if (stream == streamFailures(from.index, to)) receive.run();
                });
            }));
        }
    }

    private boolean reaches(Node from, Node to) {
        return to.up && network.connects(from.index, to.index);
    }

    private void failStream(Node from, int to, long afterNanos) {
        schedule(nowNanos() + afterNanos, from, () -> handle(from, new Input.SendFailed<>(address(to))));
    }

    /** A suspended host loses what a paused process finds in its buffers. */
    private void arrive(Node node, Runnable receive) {
        if (node.suspendedNanos == 0 || nowNanos() >= node.pausedUntilNanos) whenRunning(node, receive);
    }

    /** Runs an action once the node is not paused, unless it is down by then. */
    private void whenRunning(Node node, Runnable action) {
        if (!node.up) return;
        if (nowNanos() < node.pausedUntilNanos) network.at(node.pausedUntilNanos, () -> whenRunning(node, action));
        else action.run();
    }

    /** Schedules an action for the present process of a node. */
    private void schedule(long atNanos, Node node, Runnable action) {
        long generation = node.self.generation();
        network.at(
                atNanos,
                () -> whenRunning(node, () -> {
                    if (node.self.generation() == generation) action.run();
                }));
    }

    // ---- accessors

    /** Returns the protocol instance of a node. */
    public P node(int node) {
        return nodes.get(node).machine;
    }

    /** Returns a node's protocol context. */
    public ProtocolContext context(int node) {
        return nodes.get(node);
    }

    /** Returns the number of nodes that were ever added. */
    public int size() {
        return nodes.size();
    }

    public boolean isUp(int node) {
        return nodes.get(node).up;
    }

    /** Returns the address of a node. */
    public Address address(int node) {
        return nodes.get(node).self.address();
    }

    /** Returns the index of the node with that address; at least {@link #size} if there is none. */
    public int index(Address address) {
        return (int) address.low() - 0x0A00_0000;
    }

    public long nowNanos() {
        return network.nowNanos();
    }

    /** Returns the number of messages sent, including lost ones. */
    public long messages() {
        return messages;
    }

    /** Returns the total size of the messages sent, including lost ones. */
    public long bytes() {
        return bytes;
    }

    /** Returns a random generator for the test's own decisions. */
    public RandomGenerator random() {
        return random;
    }
}
