package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.VirtualNetwork;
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
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Replicas on a {@link VirtualNetwork}, with disks and a check of invariants. Their messages travel as bytes. Streams lose
 * their messages across a partition. Each node learns of membership changes after its own random delay.
 */
final class StateCluster {
    static final long SECOND = 1_000_000_000L;

    /** A completed replication wait. */
    record CompletedWait(int node, LocalWrite update, int requiredMembers, ReplicationProgress progress) {}

    final History history = new History();
    final List<CompletedWait> completedWaits = new ArrayList<>();
    final List<String> rejections = new ArrayList<>();
    final List<StateEvent> published = new ArrayList<>();
    final List<AuditResult> audits = new ArrayList<>();
    final List<LocalWrite> updates = new ArrayList<>();
    final StateReplica[] nodes;
    final boolean[] up;
    final VirtualNetwork network;
    final StateSettings settings;
    final Map<String, StorageRecord>[] disks;
    final long[] storedBytes; // written to each disk so far
    long bytes;
    long reconciliationBytes; // bytes of set reconciliation messages, excluding entries
    long messages;
    long detectionDelayNanos = SECOND / 2; // maximum delay until a node learns of a membership change
    long[] skewMillis;
    boolean checkInvariants = true;
    boolean freshNames; // each process has a new name
    int datagramBytes = 1200;
    int joiningNode = -1; // index of a node that has not joined yet, or -1
    Consumer<StateMessage> onSend = message -> {}; // sees every message that is not a broadcast

    private final RandomGenerator random;
    private final Map<Long, StateCommand> pendingCommands = new HashMap<>();
    private final List<StateEvent.Changed> changes = new ArrayList<>(); // by the present input
    final Map<String, Long> lastPublishedVersions =
            new HashMap<>(); // newest published version of each owner's node state
    private final NodeContext[] contexts;
    private final VirtualNetwork.Alarm[] alarms;
    private final long[] lastCheckedHashes; // hash of each node's state at its last invariant check
    private final int[] generations;
    private final int[][] knownGenerations; // the generations that each node knows
    private long lastCommandId;

    StateCluster(int size, StateSettings settings, long seed) {
        this(settings, seed, Stream.generate(Stores::empty).limit(size).toList());
    }

    /** Creates one node for each store, which the node starts with. */
    @SuppressWarnings("unchecked") // generic array creation
    StateCluster(StateSettings settings, long seed, List<StateStore> stores) {
        int size = stores.size();
        this.settings = settings;
        random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
        nodes = new StateReplica[size];
        disks = Stream.generate(LinkedHashMap::new).limit(size).toArray(Map[]::new);
        storedBytes = new long[size];
        up = new boolean[size];
        network = new VirtualNetwork(random);
        contexts = new NodeContext[size];
        alarms = new VirtualNetwork.Alarm[size];
        Arrays.setAll(
                alarms,
                node -> network.alarm(() -> {
                    if (up[node]) inject(node, new Input.Tick<>());
                }));
        lastCheckedHashes = new long[size];
        generations = new int[size];
        knownGenerations = new int[size][];
        skewMillis = new long[size];
        for (int i = 0; i < size; i++) start(i, stores.get(i));
        for (int i = 0; i < size; i++) updateMembers(i);
    }

    /** Returns settings with one anti-entropy exchange per period and a heartbeat every ten seconds. */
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
        RandomGenerator nodeRandom =
                RandomGeneratorFactory.of("L64X128MixRandom").create(random.nextLong());
        generations[node]++;
        String name = "n" + (100 + node) + (freshNames ? "-" + generations[node] : "");
        nodes[node] = new StateReplica(name, generations[node], settings, nodeRandom, store);
        Member self = new Member(name, generations[node], 0, Status.ALIVE, address(node), Tags.NONE, 1, 1);
        contexts[node] = new NodeContext(node, self, MemberSnapshot.EMPTY);
        up[node] = true;
        alarms[node].cancel();
    }

    /** Restarts a node from its simulated disk. The first call for a node enables persistence. */
    void restartFromDisk(int node) {
        start(node, Stores.empty());
        nodes[node].enablePersistence();
        List<StorageRecord> disk = List.copyOf(disks[node].values());
        inject(node, new Input.CommandReceived<>(0, new StateCommand.Restore(disk, true, false)));
        updateMembers(node);
        membershipChanged();
    }

    void crash(int node) {
        up[node] = false;
        membershipChanged();
    }

    /** Restarts a node with {@code store} and announces the membership change. */
    void restart(int node, StateStore store) {
        start(node, store);
        updateMembers(node);
        membershipChanged();
    }

    void partition(int... groups) {
        network.partition(groups);
        membershipChanged();
    }

    void heal() {
        partition(0);
    }

    void membershipChanged() {
        for (int i = 0; i < nodes.length; i++) {
            int node = i;
            network.after(random.nextLong(detectionDelayNanos + 1), () -> {
                if (up[node]) updateMembers(node);
            });
        }
    }

    private void updateMembers(int node) {
        List<Member> members = new ArrayList<>();
        knownGenerations[node] = generations.clone();
        for (int i = 0; i < nodes.length; i++) {
            Status status = up[i] && network.connects(i, node) ? Status.ALIVE : Status.FAILED;
            String name = nodes[i].nodeStateOrigin().node();
            members.add(new Member(name, generations[i], 0, status, address(i), Tags.NONE, 1, 1));
        }
        Member self = members.get(node);
        contexts[node] = new NodeContext(node, self, MemberSnapshot.of(members, self.name()));
        inject(node, new Input.Tick<>());
    }

    /** A node's protocol context. */
    private final class NodeContext implements ProtocolContext {
        final int node;
        final Member self;
        final MemberSnapshot snapshot;

        NodeContext(int node, Member self, MemberSnapshot snapshot) {
            this.node = node;
            this.self = self;
            this.snapshot = snapshot;
        }

        @Override
        public long nowNanos() {
            return network.nowNanos();
        }

        @Override
        public long epochMillis() {
            return network.nowNanos() / 1_000_000 + skewMillis[node];
        }

        @Override
        public Member self() {
            return self;
        }

        @Override
        public @Nullable Member member(String name) {
            return snapshot.members().stream()
                    .filter(member -> member.name().equals(name))
                    .findFirst()
                    .orElse(null);
        }

        @Override
        public boolean isJoining() {
            return joiningNode == node;
        }

        @Override
        public int liveMembers() {
            return snapshot.livePeers().size() + 1;
        }

        @Override
        public List<Address> samplePeers(int count) {
            throw new AssertionError("replicated state draws its peers from the snapshot");
        }

        @Override
        public MemberSnapshot snapshot() {
            return snapshot;
        }

        @Override
        public MemberSnapshot freshSnapshot() {
            return snapshot;
        }

        @Override
        public int maxDatagramBytes() {
            return datagramBytes;
        }
    }

    /** Returns a record's size on disk, including the write-ahead log's 13 bytes of framing. */
    static long sizeBytes(StorageRecord item) {
        byte[] value = item.value();
        return 13L + item.key().length + (value == null ? 0 : value.length);
    }

    static Address address(int node) {
        return Address.ipv4(0x0A00_0000 + node, 1 + node);
    }

    // ---- commands ----

    StateKey nodeStateKey(int node, String name) {
        return StateKey.nodeState(nodes[node].nodeStateOrigin().node(), name);
    }

    void put(int node, StateKey key, byte[] value) {
        write(node, key, value, null);
    }

    void remove(int node, StateKey key) {
        write(node, key, null, null);
    }

    void write(int node, StateKey key, byte @Nullable [] value, @Nullable VersionVector context) {
        boolean isLww = key.namespace().startsWith("l"); // its removals are writes of a marker
        lastCommandId++;
        byte[] contextBytes = context == null ? null : context.bytes();
        submit(node, new StateCommand.Write(key, value, contextBytes, isLww));
    }

    /** A write may wait in a queue, so it replaces what its node has when it is applied. */
    private Entry overwrittenSiblings(LocalWrite update, byte @Nullable [] contextBytes) {
        Entry current = changes.stream()
                .filter(change -> change.key().equals(update.key())
                        && change.after().context().covers(update.origin(), update.version()))
                .findFirst()
                .orElseThrow()
                .before();
        if (contextBytes == null || Namespaces.isLww(update.key())) return current;
        VersionVector context = VersionVector.of(contextBytes);
        return new Entry(
                current.context(),
                current.siblings().stream()
                        .filter(sibling -> sibling.isCoveredBy(context))
                        .toList());
    }

    void increment(int node, String counter, long delta) {
        lastCommandId++;
        submit(node, new StateCommand.Increment(counter, delta));
    }

    void awaitReplication(int node, LocalWrite update, int members) {
        lastCommandId++;
        submit(node, new StateCommand.AwaitReplication(update, members));
    }

    void submit(int node, StateCommand command) {
        pendingCommands.put(lastCommandId, command);
        inject(node, new Input.CommandReceived<>(lastCommandId, command));
    }

    // ---- time ----

    void inject(int node, Input<StateMessage, StateCommand> input) {
        List<Effect<StateMessage>> effects = new ArrayList<>();
        StateStore store = nodes[node].store();
        StateStore.Listener replica = store.listener;
        changes.clear();
        store.listener = (key, before, after) -> {
            changes.add(new StateEvent.Changed(key, before, after));
            replica.onReplaced(key, before, after);
        };
        nodes[node].handle(input, contexts[node], effects);
        store.listener = replica;
        for (Effect<StateMessage> effect : effects) perform(node, effect);
        alarms[node].ringBy(nodes[node].nextDeadlineNanos());
        if (checkInvariants) checkNoResurrection(node);
    }

    private void checkNoResurrection(int node) {
        StateStore store = nodes[node].store();
        long hash = Hash.join(store.logs.hash(), store.contentHash());
        if (hash == lastCheckedHashes[node]) return;
        lastCheckedHashes[node] = hash;
        String violation = history.findResurrected(nodes[node].store());
        if (!violation.isEmpty())
            throw new AssertionError("n" + (100 + node) + " at " + network.nowNanos() + ": " + violation + " "
                    + nodes[node].store().logs.all());
    }

    private void perform(int node, Effect<StateMessage> effect) {
        switch (effect) {
            case Effect.Send<StateMessage>(Address to, StateMessage message, boolean stream) -> {
                byte[] encoded = Encoded.of(message).bytes();
                StateMessage decoded = StateMessage.decode(ByteBuffer.wrap(encoded));
                if (decoded instanceof StateMessage.Stamped stamped) decoded = stamped.message();
                onSend.accept(decoded);
                switch (decoded) {
                    case StateMessage.Comparison compared -> reconciliationBytes += decoded.sizeBytes();
                    case StateMessage.Fetch fetch -> reconciliationBytes += decoded.sizeBytes();
                    default -> {}
                }
                transmit(node, to.port() - 1, encoded, stream);
            }
            case Effect.Broadcast<StateMessage>(StateMessage message) -> {
                byte[] encoded = Encoded.of(message).bytes();
                for (int to = 0; to < nodes.length; to++) if (to != node) transmit(node, to, encoded, false);
            }
            case Effect.AnnounceRings<StateMessage> rings -> throw new AssertionError("state has no rings");
            case Effect.RunAntiEntropy<StateMessage> unexpected -> throw new AssertionError(unexpected);
            case Effect.NewGeneration<StateMessage>() -> throw new AssertionError("no test needs a new generation");
            case Effect.Publish<StateMessage>(Event event) -> published(node, (StateEvent) event);
            case Effect.Complete<StateMessage>(long commandId, Object result) -> {
                StateCommand command = pendingCommands.remove(commandId);
                if (result instanceof ReplicationProgress progress
                        && command instanceof StateCommand.AwaitReplication awaitCommand)
                    checkCompletedWait(node, awaitCommand, progress);
                if (result instanceof AuditResult audit) audits.add(audit);
                if (!(result instanceof LocalWrite update)) return;
                updates.add(update);
                if (command instanceof StateCommand.Write write && update.version() > 0)
                    history.recordWrite(update, overwrittenSiblings(update, write.context()), write.value() == null);
                if (Namespaces.isLww(update.key()))
                    history.recordTimestamp(
                            update,
                            nodes[node].store().entryOf(update.key()).latest().timestamp());
            }
            case Effect.Reject<StateMessage> reject -> rejections.add(reject.message());
        }
    }

    private void published(int node, StateEvent event) {
        if (event instanceof StateEvent.Persist(List<StorageRecord> items)) {
            for (StorageRecord item : items) {
                String key = HexFormat.of().formatHex(item.key());
                storedBytes[node] += sizeBytes(item);
                if (item.value() == null) disks[node].remove(key);
                else disks[node].put(key, item);
            }
            return;
        }
        published.add(event);
        if (event instanceof StateEvent.NodeStateExpired(String owner, long generation, int keys))
            lastPublishedVersions.remove(
                    node + "/" + generations[node] + " receives " + new Origin(owner, generation, false));
        if (event instanceof StateEvent.Changed changed && !changed.key().isShared()) checkOrder(node, changed);
    }

    private void checkOrder(int node, StateEvent.Changed changed) {
        if (changed.after().equals(Entry.ABSENT)) return; // node state is removed when its owner's process ends

        String stream = node + "/" + generations[node] + " receives "
                + changed.after().context().origin(0);
        long version = changed.after().context().version(0);
        Long before = lastPublishedVersions.put(stream, version);
        if (before != null
                && (before > version || before == version && !changed.after().hasExpired()))
            throw new AssertionError(stream + " " + version + " after " + before + ": " + changed);
    }

    private void checkCompletedWait(int node, StateCommand.AwaitReplication command, ReplicationProgress progress) {
        Origin origin = command.key().isShared()
                ? Origin.writer(command.runId())
                : new Origin(command.key().owner(), command.runId(), false);
        LocalWrite update = new LocalWrite(command.key(), origin, command.version());
        int replicas = 0;
        for (int i = 0; i < nodes.length; i++)
            if (progress.members().contains(nodes[i].nodeStateOrigin().node())
                    && (knownGenerations[node][i]
                                    != generations[i] // the node restarted, and its previous process had the update
                            || history.hasUpdate(nodes[i].store(), update))) replicas++;
        if (replicas < progress.replicas())
            throw new AssertionError(
                    update + ": " + progress + " was reported, but only " + replicas + " have it: " + describe(update));
        completedWaits.add(new CompletedWait(node, update, command.members(), progress));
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

    private void transmit(int from, int to, byte[] encoded, boolean stream) {
        messages++;
        bytes += encoded.length;
        Runnable arrival = () -> {
            if (up[to] && network.connects(from, to))
                inject(to, new Input.Received<>(address(from), StateMessage.decode(ByteBuffer.wrap(encoded))));
        };
        if (stream) network.sendOnStream(from, to, arrival);
        else network.sendDatagram(from, to, arrival);
    }

    void runFor(long nanos) {
        network.run(nanos);
    }

    void runUntil(long untilNanos) {
        network.runUntil(untilNanos);
    }

    /** Runs until all nodes that are up have converged. Returns the time that took, or -1. */
    long runUntilConverged(long timeoutNanos) {
        long startNanos = network.nowNanos();
        while (network.nowNanos() - startNanos < timeoutNanos) {
            if (isConverged()) return network.nowNanos() - startNanos;
            runFor(settings.intervalNanos() / 10);
        }
        return isConverged() ? network.nowNanos() - startNanos : -1;
    }

    boolean isConverged() {
        StateStore first = null;
        for (int i = 0; i < nodes.length; i++) {
            if (!up[i]) continue;
            StateStore store = nodes[i].store();
            if (first == null) first = store;
            if (store.contentHash() != first.contentHash()) return false;
        }
        return true;
    }
}
