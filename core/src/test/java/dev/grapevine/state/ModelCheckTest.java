package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.TestRuns;
import dev.grapevine.state.DeltaPacker.Backlog;
import dev.grapevine.state.StateMessage.Delta;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A bounded model checker. It explores every order in which three stores can write and delete two keys, send each other
 * everything or one update, receive delayed and duplicated messages, run a full reconciliation, and collect tombstones
 * while the others are unreachable. It uses a multi-value map and an LWW map. {@code
 * -Dgrapevine.depth=7} searches deeper.
 */
class ModelCheckTest {
    private static final int NODES = 3;
    private static final int KEYS = 2;
    private static final int MAX_WRITES = 3;
    private static final int DEPTH = Integer.getInteger("grapevine.depth", TestRuns.size(4, 6));

    /** A message between two stores that may arrive late and twice. */
    private record Delayed(int to, List<Delta> deltas) {}

    private static final class World {
        final StateStore[] stores = new StateStore[NODES];
        final Map<Sibling, Set<Long>> replaced =
                new HashMap<>(); // the writes that overwrote a sibling, as node × 1000 + version
        final boolean isLww;
        Delayed delayed = new Delayed(0, List.of());
        int writes;
        String trace = "";

        World(boolean isLww) {
            this.isLww = isLww;
            for (int i = 0; i < NODES; i++) stores[i] = Stores.empty(0);
        }

        private World(World original) {
            isLww = original.isLww;
            System.arraycopy(original.stores, 0, stores, 0, NODES);
        }

        /** Copying a store takes most of the time, so the copy shares those that its step does not change. */
        World copy(String step, int... changed) {
            World copy = new World(this);
            for (int node : changed) copy.stores[node] = Stores.copy(stores[node], 0);
            replaced.forEach((dot, overwriters) -> copy.replaced.put(dot, new HashSet<>(overwriters)));
            copy.delayed = delayed;
            copy.writes = writes;
            copy.trace = trace + step;
            return copy;
        }

        String fingerprint() {
            StringBuilder text = new StringBuilder();
            for (StateStore store : stores) {
                text.append('|').append(dots(store.entries()));
                TreeSet<String> logs = new TreeSet<>();
                for (OriginLog log : store.logs.all()) logs.add(describe(log));
                text.append(logs);
            }
            text.append(delayed.to);
            for (Delta delta : delayed.deltas)
                for (Segment segment : delta.segments()) {
                    text.append(segment.origin()).append(segment.from()).append('-');
                    text.append(segment.to()).append('-').append(segment.requiredVersion());
                    for (Segment.Item item : segment.items())
                        text.append(item.key()).append(item.entry() == null ? "omitted" : dots(item.entry()));
                }
            return text.append(writes).toString();
        }

        private static String dots(Map<StateKey, Entry> entries) {
            StringBuilder text = new StringBuilder();
            entries.forEach((key, entry) -> text.append(key).append(dots(entry)));
            return text.toString();
        }

        private static String dots(Entry entry) {
            StringBuilder text = new StringBuilder().append(entry.context());
            for (Sibling sibling : entry.siblings())
                text.append(sibling.origin()).append(sibling.version());
            return text.toString();
        }
    }

    private static Origin origin(int node) {
        return new Origin("n" + node, 1, true);
    }

    private static StateKey key(World world, int key) {
        return StateKey.shared(world.isLww ? "lx" : "mx", "k" + key);
    }

    @ParameterizedTest(name = "LWW: {0}")
    @ValueSource(booleans = {false, true})
    @Tag("nightly")
    void everyInterleavingConvergesAndResurrectsNothing(boolean isLww) {
        Deque<World> frontier = new ArrayDeque<>();
        Set<String> visited = new HashSet<>();
        World first = new World(isLww);
        if (isLww) { // start with concurrent writes
            write(first, 0, 0, true);
            write(first, 1, 0, true);
            first.writes--;
        }
        frontier.add(first);
        int levelSize = 1;
        int checked = 0;
        int maxDepth = isLww ? DEPTH - 1 : DEPTH;
        for (int depth = 0; depth <= maxDepth && !frontier.isEmpty(); depth++) {
            int nextLevelSize = 0;
            for (int i = 0; i < levelSize; i++) {
                World world = frontier.poll();
                if (world == null) break;
                checked++;
                assertNoResurrection(world);
                assertConverges(world);
                if (depth == maxDepth) continue;
                for (World after : successors(world)) {
                    if (!visited.add(after.fingerprint())) continue;
                    frontier.add(after);
                    nextLevelSize++;
                }
            }
            levelSize = nextLevelSize;
        }
        assertThat(checked).isGreaterThan(DEPTH < 5 ? 10 : 5_000);
    }

    @Test
    void anLwwLoserThatWasPrunedBeforeItsWinnerWasRemovedEndsEverywhere() {
        World world = new World(true);
        write(world, 0, 0, true);
        write(world, 1, 0, true);
        send(world.stores[1], world.stores[2], true);
        write(world, 1, 0, false);
        send(world.stores[0], world.stores[2], true);
        world.stores[2].collector.collect(world.stores[2].collector.requiredVersions(100));
        send(world.stores[0], world.stores[1], true);
        send(world.stores[1], world.stores[0], true);
        send(world.stores[1], world.stores[2], true);
        assertThat(differsOnlyInValuesAfterCollection(world)).isTrue();
        runReplicas(world);
        for (StateStore store : world.stores) assertThat(store.size()).isZero();
    }

    private static List<World> successors(World from) {
        List<World> successors = new ArrayList<>();
        for (int node = 0; node < NODES; node++) {
            for (int key = 0; key < KEYS && from.writes < MAX_WRITES; key++) {
                World written = from.copy(" n" + node + " writes k" + key, node);
                write(written, node, key, true);
                successors.add(written);
                Entry entry = from.stores[node].get(key(from, key));
                if (entry == null || entry.isTombstone()) continue;
                World removed = from.copy(" n" + node + " removes k" + key, node);
                write(removed, node, key, false);
                successors.add(removed);
            }
            for (int other = 0; other < NODES; other++) {
                if (other == node) continue;
                for (boolean complete : new boolean[] {true, false}) {
                    World sent = from.copy(
                            " n" + node + (complete ? " sends everything to n" : " sends one update to n") + other,
                            other);
                    send(sent.stores[node], sent.stores[other], complete);
                    successors.add(sent);
                }
                List<Delta> deltas = pack(from.stores[node], from.stores[other], 48, 1 << 20);
                if (deltas.size() > 1) {
                    World last = from.copy(
                            " n" + node + " sends to n" + other + " and only the last message arrives", other);
                    apply(deltas.subList(deltas.size() - 1, deltas.size()), last.stores[other]);
                    successors.add(last);
                }
                List<Delta> packed = pack(from.stores[node], from.stores[other], 256, 1);
                if (from.delayed.deltas.isEmpty() && !packed.isEmpty()) {
                    World later = from.copy(" n" + node + " sends n" + other + " a delayed message");
                    later.delayed = new Delayed(other, packed);
                    successors.add(later);
                }
                if (!mayHaveGap(from.stores[other])) continue;
                World compared = from.copy(" n" + other + " compares with n" + node, other);
                reconcile(compared.stores[node], compared.stores[other]);
                successors.add(compared);
            }
            if (from.delayed.to == node && !from.delayed.deltas.isEmpty()) {
                World received = from.copy(" n" + node + " receives the delayed message", node);
                apply(received.delayed.deltas, received.stores[node]);
                successors.add(received);
            }

            if (!from.stores[node].collector.isEmpty()) {
                World collected = from.copy(" n" + node + " collects tombstones while isolated", node);
                collected.stores[node].collector.collect(from.stores[node].collector.requiredVersions(100));
                successors.add(collected);
            }
        }
        return successors;
    }

    private static void write(World world, int node, int key, boolean isPut) {
        StateStore store = world.stores[node];
        Entry before = store.get(key(world, key));
        byte[] bytes = new byte[1];
        bytes[0] = (byte) world.writes;
        long version = isPut
                ? store.put(origin(node), key(world, key), null, Value.of(bytes), world.isLww ? 1 + node : 0)
                : store.remove(origin(node), key(world, key), null);
        if (before != null)
            for (Sibling sibling : before.siblings())
                world.replaced
                        .computeIfAbsent(sibling, absent -> new HashSet<>())
                        .add(node * 1000L + version);
        world.writes++;
    }

    private static void send(StateStore from, StateStore to, boolean complete) {
        for (OriginLog log : from.logs.all()) {
            OriginLog remoteLog = to.logs.get(log.origin);
            long peerVersion = remoteLog == null ? 0 : remoteLog.maxVersion;
            if (peerVersion >= log.collected || peerVersion >= log.maxVersion) continue;
            reconcile(from, to);
            return;
        }
        if (!apply(complete ? pack(from, to, 1 << 20, 1 << 20) : pack(from, to, 256, 1), to)) reconcile(from, to);
    }

    private static List<Delta> pack(StateStore from, StateStore to, int messageBytes, int budgetBytes) {
        List<Backlog> backlogs = new ArrayList<>();
        for (OriginLog log : from.logs.all()) {
            OriginLog remoteLog = to.logs.get(log.origin);
            long peerVersion = remoteLog == null ? 0 : remoteLog.maxVersion;
            if (log.maxVersion > peerVersion || log.hasOutOfOrderUpdates())
                backlogs.add(new Backlog(log, Math.min(peerVersion, log.maxVersion)));
        }
        if (backlogs.isEmpty()) return List.of();
        List<Delta> decoded = new ArrayList<>(); // encoded and decoded
        DeltaPacker packer = new DeltaPacker(from, messageBytes, false);
        packer.pack(backlogs, budgetBytes);
        for (StateMessage.Encoded encoded : packer.finish(0))
            decoded.add((Delta) StateMessage.decode(ByteBuffer.wrap(encoded.bytes())));
        return decoded;
    }

    /** Applies deltas. Returns false if the store learns that it missed collected tombstones. */
    private static boolean apply(List<Delta> deltas, StateStore to) {
        boolean missed = false;
        for (Delta delta : deltas) {
            Set<StateKey> sent = new HashSet<>();
            for (Segment segment : delta.segments()) {
                missed |= segment.collected() > to.logs.of(segment.origin()).complete;
                to.apply(segment, sent);
            }
        }
        return !missed;
    }

    /** Applies the outcome of a {@link FullReconciliation}. */
    private static void reconcile(StateStore from, StateStore to) {
        VersionVector completed = from.logs.vector(log -> log.complete);
        TreeSet<StateKey> keys = new TreeSet<>();
        for (StateStore replica : List.of(from, to)) {
            keys.addAll(replica.entries().keySet());
        }
        for (StateKey key : keys) to.reconcile(key, from.entryOf(key), completed);
        to.finishReconciliation(completed, from.logs.vector(log -> log.collected));
    }

    private static boolean mayHaveGap(StateStore store) {
        for (OriginLog log : store.logs.all()) if (log.mayHaveGap()) return true;
        return false;
    }

    private static void assertNoResurrection(World world) {
        for (StateStore store : world.stores) {
            for (Entry entry : store.entries().values())
                for (Sibling sibling : entry.siblings())
                    for (long overwriter : world.replaced.getOrDefault(sibling, Set.of()))
                        if (store.visibleVersion(origin((int) (overwriter / 1000))) >= overwriter % 1000)
                            throw new AssertionError(
                                    sibling.origin() + ":" + sibling.version() + " was resurrected:" + world.trace);
        }
    }

    private static void assertConverges(World from) {
        World world = from.copy("; then", 0, 1, 2);
        for (int round = 0; round < 4; round++)
            for (int a = 0; a < NODES; a++)
                for (int b = 0; b < NODES; b++) {
                    if (a == b) continue;
                    send(world.stores[a], world.stores[b], true);
                    if (mayHaveGap(world.stores[b])) reconcile(world.stores[a], world.stores[b]);
                    world.stores[b].repeatDeletes(origin(b)); // as a replica does after each input
                }
        if (world.isLww && differsOnlyInValuesAfterCollection(world)) runReplicas(world);
        assertNoResurrection(world);
        for (StateStore store : world.stores)
            if (store.contentHash() != world.stores[0].contentHash()
                    || store.logs.hash() != world.stores[0].logs.hash())
                throw new AssertionError("did not converge:" + from.trace + "\n" + world.fingerprint());
    }

    /**
     * A store that has pruned an LWW loser from its vector cannot repeat the drop when the winner is removed. Replicas find
     * that by the hash of the values in their summaries, which the model leaves out so that it hides no other fault.
     */
    private static boolean differsOnlyInValuesAfterCollection(World world) {
        List<StateStore> stores = List.of(world.stores);
        return stores.stream().anyMatch(store -> store.contentHash() != world.stores[0].contentHash())
                && stores.stream().allMatch(store -> store.logs.hash() == world.stores[0].logs.hash())
                && stores.stream()
                        .anyMatch(
                                store -> store.logs.vector(log -> log.collected).size() > 0);
    }

    private static void runReplicas(World world) {
        new StateCluster(StateCluster.settings(StateCluster.SECOND / 5), 1, List.of(world.stores))
                .runFor(60 * StateCluster.SECOND);
    }

    private static String describe(OriginLog log) {
        List<Long> versions = new ArrayList<>();
        for (VersionIndex.Cursor slot = log.slotsAfter(0); slot.next(); ) versions.add(slot.version());
        return log.origin + " maxVersion " + log.maxVersion + " required " + log.requiredVersion + " complete "
                + log.complete + " collected " + log.collected + " slots " + versions;
    }
}
