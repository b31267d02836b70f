package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.state.StateMessage.Encoded;
import dev.grapevine.wire.Hash;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Replicas in simulated time. Their messages travel as bytes. Datagrams are lost, repeated and reordered. Streams keep
 * their order and break if their ends cannot reach each other. Each node learns of membership changes late and at a
 * different time.
 */
final class StateCluster {
    static final long SECOND = 1_000_000_000L;

    private sealed interface Happening {
        long at();

        long order();

        record Wake(long at, long order, int node, int life) implements Happening {}

        record Carry(long at, long order, int from, int to, byte[] bytes, boolean stream) implements Happening {}

        record Members(long at, long order, int node) implements Happening {}
    }

    /** A wait that ended. */
    record Seen(int node, LocalWrite update, int wanted, ReplicationProgress seen) {}

    final History history = new History();
    final List<Seen> seen = new ArrayList<>();
    final List<String> refusals = new ArrayList<>();
    final List<StateEvent> published = new ArrayList<>();
    final List<LocalWrite> updates = new ArrayList<>();
    final StateReplica[] nodes;
    final boolean[] up;
    final int[] group; // nodes of one group reach each other
    final StateSettings settings;
    final Map<String, StorageRecord>[] disks;
    final long[] storedBytes; // written to each disk so far
    long nowNanos;
    long bytes;
    long comparedBytes; // the part for comparisons, without entries
    long messages;
    double loss;
    double duplicates;
    long leastNanos = 200_000;
    long mostNanos = 5_000_000;
    long membershipNanos = SECOND / 2; // until all nodes know of a change
    long[] driftMillis;
    boolean checking = true;
    boolean freshNames; // each process has a new name
    int datagramBytes = 1200;
    int seeking = -1; // a node that has yet to meet the cluster

    private final RandomGenerator random;
    private final PriorityQueue<Happening> agenda =
            new PriorityQueue<>(Comparator.comparingLong(Happening::at).thenComparingLong(Happening::order));
    private final Map<Long, StateCommand> asked = new HashMap<>();
    private final Map<Long, Entry> before = new HashMap<>();
    private final Map<String, Long> newest = new HashMap<>(); // newest published version of each owner's facts
    private final Place[] places;
    private final long[] wake;
    private final long[] checked; // what a node had at the last check
    private final int[] lives;
    private final int[][] livesKnown; // the generations that each node knows
    private final Map<Long, Long> streamFreeNanos = new HashMap<>();
    private long order;
    private long id;

    StateCluster(int size, StateSettings settings, long seed) {
        this(settings, seed, Stream.generate(StateStore::new).limit(size).toList());
    }

    /** Creates one node for each store, which the node starts with. */
    @SuppressWarnings("unchecked") // an array of maps
    StateCluster(StateSettings settings, long seed, List<StateStore> stores) {
        int size = stores.size();
        this.settings = settings;
        random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
        nodes = new StateReplica[size];
        disks = Stream.generate(LinkedHashMap::new).limit(size).toArray(Map[]::new);
        storedBytes = new long[size];
        up = new boolean[size];
        group = new int[size];
        places = new Place[size];
        wake = new long[size];
        checked = new long[size];
        lives = new int[size];
        livesKnown = new int[size][];
        driftMillis = new long[size];
        for (int i = 0; i < size; i++) start(i, stores.get(i));
        for (int i = 0; i < size; i++) tellMembers(i);
    }

    /** Settings with an exchange in each period and a heartbeat every ten seconds. */
    static StateSettings settings(long periodNanos, long bytesPerSecond) {
        return new StateSettings(periodNanos, Math.max(10 * SECOND, periodNanos), bytesPerSecond);
    }

    static StateSettings settings(long periodNanos) {
        return settings(periodNanos, 1 << 20);
    }

    RandomGenerator random() {
        return random;
    }

    // ---- faults ----

    /** Starts a new process of a node with the contents of {@code store}. */
    void start(int node, StateStore store) {
        RandomGenerator own = RandomGeneratorFactory.of("L64X128MixRandom").create(random.nextLong());
        lives[node]++;
        String name = "n" + (100 + node) + (freshNames ? "-" + lives[node] : "");
        nodes[node] = new StateReplica(name, lives[node], settings, own, store);
        Member self = new Member(name, lives[node], 0, Status.ALIVE, address(node), Tags.NONE, 1, 1);
        places[node] = new Place(node, self, MemberSnapshot.EMPTY);
        up[node] = true;
        wake[node] = Long.MAX_VALUE;
    }

    /** Starts a new process of a node with what its earlier ones stored since their first call of this method. */
    void restartFromDisk(int node) {
        start(node, new StateStore());
        nodes[node].enablePersistence();
        List<StorageRecord> disk = List.copyOf(disks[node].values());
        give(node, new Input.CommandReceived<>(0, new StateCommand.Restore(disk, true, false)));
        tellMembers(node);
        membershipChanged();
    }

    void crash(int node) {
        up[node] = false;
        membershipChanged();
    }

    /** Restarts a node, by default with an empty store. Membership announces it. */
    void restart(int node, StateStore store) {
        start(node, store);
        tellMembers(node);
        membershipChanged();
    }

    void partition(int... groups) {
        for (int i = 0; i < group.length; i++) group[i] = groups[i % groups.length];
        membershipChanged();
    }

    void heal() {
        partition(0);
    }

    void membershipChanged() {
        for (int i = 0; i < nodes.length; i++)
            agenda.add(new Happening.Members(nowNanos + random.nextLong(membershipNanos + 1), order++, i));
    }

    private void tellMembers(int node) {
        List<Member> members = new ArrayList<>();
        livesKnown[node] = lives.clone();
        for (int i = 0; i < nodes.length; i++) {
            Status status = up[i] && group[i] == group[node] ? Status.ALIVE : Status.FAILED;
            String name = nodes[i].nodeStateOrigin().node();
            members.add(new Member(name, lives[i], 0, status, address(i), Tags.NONE, 1, 1));
        }
        Member self = members.get(node);
        places[node] = new Place(node, self, MemberSnapshot.of(members, self.name()));
        give(node, new Input.Tick<>());
    }

    /** What a node sees of its surroundings. */
    private final class Place implements ProtocolContext {
        final int node;
        final Member self;
        final MemberSnapshot roster;

        Place(int node, Member self, MemberSnapshot roster) {
            this.node = node;
            this.self = self;
            this.roster = roster;
        }

        @Override
        public long nowNanos() {
            return nowNanos;
        }

        @Override
        public long epochMillis() {
            return nowNanos / 1_000_000 + driftMillis[node];
        }

        @Override
        public Member self() {
            return self;
        }

        @Override
        public @Nullable Member member(String name) {
            return roster.members().stream()
                    .filter(each -> each.name().equals(name))
                    .findFirst()
                    .orElse(null);
        }

        @Override
        public boolean isJoining() {
            return seeking == node;
        }

        @Override
        public int liveMembers() {
            return roster.livePeers().size() + 1;
        }

        @Override
        public List<Address> samplePeers(int count) {
            throw new AssertionError("replicated state draws its peers from the roster");
        }

        @Override
        public MemberSnapshot snapshot() {
            return roster;
        }

        @Override
        public MemberSnapshot freshSnapshot() {
            return roster;
        }

        @Override
        public int maxDatagramBytes() {
            return datagramBytes;
        }
    }

    /** With the 13 bytes that the log adds to each record. */
    static long sizeBytes(StorageRecord item) {
        byte[] value = item.value();
        return 13L + item.key().length + (value == null ? 0 : value.length);
    }

    static Address address(int node) {
        return Address.loopback(1 + node);
    }

    // ---- commands ----

    StateKey fact(int node, String name) {
        return StateKey.nodeState(nodes[node].nodeStateOrigin().node(), name);
    }

    void put(int node, StateKey key, byte[] value) {
        write(node, key, value, null);
    }

    void remove(int node, StateKey key) {
        write(node, key, null, null);
    }

    void write(int node, StateKey key, byte @Nullable [] value, @Nullable VersionVector context) {
        Entry known = nodes[node].store().get(key);
        before.put(++id, visible(known, context));
        byte[] seen = context == null ? null : context.bytes();
        ask(node, new StateCommand.Write(key, value, seen, key.namespace().startsWith("l")));
    }

    private static Entry visible(@Nullable Entry known, @Nullable VersionVector context) {
        if (known == null) return Entry.ABSENT;
        if (context == null) return known;
        List<Sibling> replaced = new ArrayList<>();
        for (Sibling each : known.siblings()) if (context.covers(each.origin(), each.version())) replaced.add(each);
        return new Entry(known.context(), replaced);
    }

    void count(int node, String counter, long by) {
        id++;
        ask(node, new StateCommand.Increment(counter, by));
    }

    void await(int node, LocalWrite update, int members) {
        id++;
        ask(node, new StateCommand.AwaitReplication(update, members));
    }

    private void ask(int node, StateCommand command) {
        asked.put(id, command);
        give(node, new Input.CommandReceived<>(id, command));
    }

    // ---- time ----

    void give(int node, Input<StateMessage, StateCommand> input) {
        List<Effect<StateMessage>> effects = new ArrayList<>();
        nodes[node].handle(input, places[node], effects);
        for (Effect<StateMessage> effect : effects) perform(node, effect);
        long next = Math.max(nowNanos, nodes[node].nextDeadlineNanos());
        if (next < wake[node]) {
            wake[node] = next;
            agenda.add(new Happening.Wake(next, order++, node, lives[node]));
        }
        if (checking) check(node);
    }

    private void check(int node) {
        StateStore store = nodes[node].store();
        long now = Hash.join(store.logs.hash(), store.contentHash());
        if (now == checked[node]) return;
        checked[node] = now;
        String zombie = history.zombie(nodes[node].store());
        if (!zombie.isEmpty())
            throw new AssertionError("n" + (100 + node) + " at " + nowNanos + ": " + zombie + " "
                    + nodes[node].store().logs.all());
    }

    private void perform(int node, Effect<StateMessage> effect) {
        switch (effect) {
            case Effect.Send<StateMessage>(Address to, StateMessage message, boolean stream) -> {
                byte[] encoded = ((Encoded) message).bytes();
                switch (StateMessage.decode(ByteBuffer.wrap(encoded))) {
                    case StateMessage.Comparison compared -> comparedBytes += encoded.length;
                    case StateMessage.Fetch fetch -> comparedBytes += encoded.length;
                    default -> {}
                }
                carry(node, to.port() - 1, encoded, stream);
            }
            case Effect.Broadcast<StateMessage>(StateMessage message) -> {
                byte[] encoded = ((Encoded) message).bytes();
                for (int to = 0; to < nodes.length; to++) if (to != node) carry(node, to, encoded, false);
            }
            case Effect.NewGeneration<StateMessage>() -> throw new AssertionError("no test needs a new generation");
            case Effect.Publish<StateMessage>(Event event) -> published(node, (StateEvent) event);
            case Effect.Complete<StateMessage>(long over, Object result) -> {
                StateCommand command = asked.remove(over);
                if (result instanceof ReplicationProgress by && command instanceof StateCommand.AwaitReplication await)
                    ended(node, await, by);
                if (!(result instanceof LocalWrite update)) return;
                updates.add(update);
                Entry replaced = before.remove(over);
                if (command instanceof StateCommand.Write write && update.version() > 0)
                    history.wrote(update, replaced == null ? Entry.ABSENT : replaced, write.value() == null);
            }
            case Effect.Reject<StateMessage>(long refused, String reason) -> refusals.add(reason);
        }
    }

    private void published(int node, StateEvent event) {
        if (event instanceof StateEvent.Persist(List<StorageRecord> items)) {
            for (StorageRecord each : items) {
                String key = HexFormat.of().formatHex(each.key());
                storedBytes[node] += sizeBytes(each);
                if (each.value() == null) disks[node].remove(key);
                else disks[node].put(key, each);
            }
            return;
        }
        published.add(event);
        if (event instanceof StateEvent.NodeStateExpired(String owner, long life, int keys))
            newest.remove(node + "/" + lives[node] + " hears of " + new Origin(owner, life, false));
        if (event instanceof StateEvent.Changed changed && !changed.key().isShared()) inOrder(node, changed);
        if (event instanceof StateEvent.ValueLost(LocalWrite removal)) {
            Entry after = nodes[node].store().get(removal.key());
            if (after != null) history.gaveUp(removal, after);
        }
    }

    private void inOrder(int node, StateEvent.Changed changed) {
        if (changed.after().equals(Entry.ABSENT)) return; // its owner's process may have ended
        for (Sibling each : changed.after().siblings()) if (each.value().id() != null) return;
        String line = node + "/" + lives[node] + " hears of "
                + changed.after().context().origin(0);
        long version = changed.after().context().version(0);
        Long before = newest.put(line, version);
        if (before != null && before >= version)
            throw new AssertionError(line + " " + version + " after " + before + ": " + changed);
    }

    private void ended(int node, StateCommand.AwaitReplication await, ReplicationProgress by) {
        Origin origin = await.key().isShared()
                ? Origin.writer(await.runId())
                : new Origin(await.key().owner(), await.runId(), false);
        LocalWrite update = new LocalWrite(await.key(), origin, await.version());
        int having = 0;
        for (int i = 0; i < nodes.length; i++)
            if (by.members().contains(nodes[i].nodeStateOrigin().node())
                    && (livesKnown[node][i] != lives[i] // an earlier process had it
                            || history.has(nodes[i].store(), update))) having++;
        if (having < by.replicas())
            throw new AssertionError(
                    update + ": " + by + " was told, but only " + having + " have it: " + describe(update));
        seen.add(new Seen(node, update, await.members(), by));
    }

    private String describe(LocalWrite update) {
        StringBuilder text = new StringBuilder();
        for (StateReplica node : nodes)
            text.append('\n')
                    .append(node.nodeStateOrigin())
                    .append(" has seen ")
                    .append(node.store().visibleVersion(update.origin()))
                    .append(" and has ")
                    .append(node.store().get(update.key()));
        return text.toString();
    }

    private void carry(int from, int to, byte[] encoded, boolean stream) {
        messages++;
        bytes += encoded.length;
        long delay = leastNanos + random.nextLong(mostNanos - leastNanos + 1);
        if (stream) {
            long pair = (long) from << 32 | to;
            long at = Math.max(nowNanos + delay, streamFreeNanos.getOrDefault(pair, 0L) + 1);
            streamFreeNanos.put(pair, at);
            agenda.add(new Happening.Carry(at, order++, from, to, encoded, true));
            return;
        }
        if (random.nextDouble() < loss) return;
        agenda.add(new Happening.Carry(nowNanos + delay, order++, from, to, encoded, false));
        if (random.nextDouble() < duplicates)
            agenda.add(new Happening.Carry(nowNanos + 3 * delay, order++, from, to, encoded, false));
    }

    void runFor(long nanos) {
        runUntil(nowNanos + nanos);
    }

    void runUntil(long untilNanos) {
        while (step(untilNanos)) continue;
        nowNanos = untilNanos;
    }

    /** Runs until all nodes that are up show the same. Returns the time that took, or -1. */
    long runUntilConverged(long mostNanos) {
        long began = nowNanos;
        while (nowNanos - began < mostNanos) {
            if (isConverged()) return nowNanos - began;
            runFor(settings.intervalNanos() / 10);
        }
        return isConverged() ? nowNanos - began : -1;
    }

    boolean isConverged() {
        StateStore first = null;
        for (int i = 0; i < nodes.length; i++) {
            if (!up[i]) continue;
            StateStore each = nodes[i].store();
            if (first == null) first = each;
            if (each.contentHash() != first.contentHash()) return false;
        }
        return true;
    }

    private boolean step(long untilNanos) {
        Happening next = agenda.peek();
        if (next == null || next.at() > untilNanos) return false;
        agenda.poll();
        nowNanos = Math.max(nowNanos, next.at());
        switch (next) {
            case Happening.Wake(long at, long sequence, int node, int life) -> {
                if (!up[node] || life != lives[node] || at != wake[node]) return true; // an earlier wakeup came between
                wake[node] = Long.MAX_VALUE;
                give(node, new Input.Tick<>());
            }
            case Happening.Carry(long at, long sequence, int from, int to, byte[] encoded, boolean stream) -> {
                if (!up[to] || group[from] != group[to]) return true;
                give(to, new Input.Received<>(address(from), StateMessage.decode(ByteBuffer.wrap(encoded))));
            }
            case Happening.Members(long at, long sequence, int node) -> {
                if (up[node]) tellMembers(node);
            }
        }
        return true;
    }
}
