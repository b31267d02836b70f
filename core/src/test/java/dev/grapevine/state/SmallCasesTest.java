package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.state.DeltaPacker.Backlog;
import dev.grapevine.state.StateMessage.Delta;
import dev.grapevine.transfer.ContentId;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A model checker for small cases. It tries every order in which three stores can write and remove two keys, send each
 * other everything or one update, receive old messages late and twice, compare all entries, and forget removals while
 * the others are unreachable. It uses small values, and large ones whose bytes arrive later. {@code
 * -Dgrapevine.depth=7} searches deeper.
 */
class SmallCasesTest {
    private static final int NODES = 3;
    private static final int KEYS = 2;
    private static final int MOST_WRITES = 3;
    private static final int DEPTH = Integer.getInteger("grapevine.depth", 6);

    /** A message between two stores that may arrive late and twice. */
    private record Late(int to, List<Delta> deltas) {}

    private static final class Case {
        final StateStore[] stores = new StateStore[NODES];
        final Map<Sibling, Set<Long>> replaced = new HashMap<>(); // by which versions: origin × 1000 + version
        final boolean large;
        Late late = new Late(0, List.of());
        int writes;
        String way = "";

        Case(boolean large) {
            this.large = large;
            for (int i = 0; i < NODES; i++) stores[i] = new StateStore(0);
        }

        Case copy(String step) {
            Case copy = new Case(large);
            for (int i = 0; i < NODES; i++) copy.stores[i] = Stores.copy(stores[i], 0);
            replaced.forEach((dot, by) -> copy.replaced.put(dot, new HashSet<>(by)));
            copy.late = late;
            copy.writes = writes;
            copy.way = way + step;
            return copy;
        }

        String state() {
            StringBuilder text = new StringBuilder();
            for (StateStore store : stores) {
                text.append('|').append(dots(store.entries())).append(dots(store.pending));
                TreeSet<String> logs = new TreeSet<>();
                for (OriginLog log : store.logs.all()) logs.add(log.toString());
                text.append(logs);
            }
            text.append(late.to);
            for (Delta delta : late.deltas)
                for (Segment segment : delta.segments()) {
                    text.append(segment.origin()).append(segment.from()).append('-');
                    text.append(segment.to()).append('-').append(segment.need());
                    for (Segment.Item item : segment.items())
                        text.append(item.key()).append(item.entry() == null ? "told" : dots(item.entry()));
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
            for (Sibling each : entry.siblings()) text.append(each.origin()).append(each.version());
            return text.toString();
        }
    }

    private static Origin origin(int node) {
        return new Origin("n" + node, 1, true);
    }

    private static StateKey key(int key) {
        return StateKey.shared("mx", "k" + key);
    }

    @ParameterizedTest(name = "large values: {0}")
    @ValueSource(booleans = {false, true})
    void everyOrderOfAFewStepsConvergesAndRevivesNothing(boolean large) {
        Deque<Case> todo = new ArrayDeque<>();
        Set<String> known = new HashSet<>();
        Case first = new Case(large);
        if (large) { // two of them already have one
            write(first, 0, 0, true);
            send(first.stores[0], first.stores[1], true);
            fetch(first, 1);
        }
        todo.add(first);
        int depthEnd = 1;
        int checked = 0;
        int depths = large ? DEPTH - 1 : DEPTH;
        for (int depth = 0; depth <= depths && !todo.isEmpty(); depth++) {
            int next = 0;
            for (int i = 0; i < depthEnd; i++) {
                Case each = todo.poll();
                if (each == null) break;
                checked++;
                check(each);
                converge(each);
                if (depth == depths) continue;
                for (Case after : steps(each)) {
                    if (!known.add(after.state())) continue;
                    todo.add(after);
                    next++;
                }
            }
            depthEnd = next;
        }
        assertThat(checked).isGreaterThan(DEPTH < 5 ? 10 : 5_000);
    }

    private static List<Case> steps(Case from) {
        List<Case> steps = new ArrayList<>();
        for (int node = 0; node < NODES; node++) {
            for (int key = 0; key < KEYS && from.writes < MOST_WRITES; key++) {
                Case written = from.copy(" n" + node + " writes k" + key);
                write(written, node, key, true);
                steps.add(written);
                Entry entry = from.stores[node].get(key(key));
                if (entry == null || entry.isTombstone()) continue;
                Case removed = from.copy(" n" + node + " removes k" + key);
                write(removed, node, key, false);
                steps.add(removed);
            }
            for (int other = 0; other < NODES; other++) {
                if (other == node) continue;
                for (boolean whole : new boolean[] {true, false}) {
                    Case sent = from.copy(" n" + node + (whole ? " tells n" : " begins to tell n") + other);
                    send(sent.stores[node], sent.stores[other], whole);
                    steps.add(sent);
                }
                List<Delta> several = pack(from.stores[node], from.stores[other], 48, 1 << 20);
                if (several.size() > 1) {
                    Case last = from.copy(" n" + node + " tells n" + other + " and only the last message arrives");
                    take(several.subList(several.size() - 1, several.size()), last.stores[other]);
                    steps.add(last);
                }
                List<Delta> packed = pack(from.stores[node], from.stores[other], 256, 1);
                if (from.late.deltas.isEmpty() && !packed.isEmpty()) {
                    Case later = from.copy(" n" + node + " says to n" + other + " what comes late");
                    later.late = new Late(other, packed);
                    steps.add(later);
                }
                if (!unsure(from.stores[other])) continue;
                Case compared = from.copy(" n" + other + " compares with n" + node);
                compare(compared.stores[node], compared.stores[other]);
                steps.add(compared);
            }
            if (from.late.to == node && !from.late.deltas.isEmpty()) {
                Case received = from.copy(" n" + node + " hears it");
                take(received.late.deltas, received.stores[node]);
                steps.add(received);
            }
            if (!from.stores[node].pending.isEmpty()) {
                Case arrived = from.copy(" n" + node + " gets the bytes");
                fetch(arrived, node);
                steps.add(arrived);
            }
            if (!from.stores[node].collector.isEmpty()) {
                Case collected = from.copy(" n" + node + ", which sees nobody else, forgets");
                collected.stores[node].collector.collect(from.stores[node].collector.cut(100));
                steps.add(collected);
            }
        }
        return steps;
    }

    private static void write(Case at, int node, int key, boolean value) {
        StateStore store = at.stores[node];
        Entry before = store.get(key(key));
        byte[] bytes = new byte[at.large ? Value.INLINE_BYTES + 1 : 1];
        bytes[0] = (byte) at.writes;
        long version = value
                ? store.put(origin(node), key(key), null, Value.of(bytes), 0)
                : store.remove(origin(node), key(key), null);
        if (before != null)
            for (Sibling each : before.siblings())
                at.replaced.computeIfAbsent(each, none -> new HashSet<>()).add(node * 1000L + version);
        at.writes++;
    }

    private static void send(StateStore from, StateStore to, boolean whole) {
        for (OriginLog log : from.logs.all()) {
            OriginLog theirs = to.logs.get(log.origin);
            long has = theirs == null ? 0 : theirs.clock;
            if (has >= log.collected || has >= log.clock) continue;
            compare(from, to);
            return;
        }
        if (!take(whole ? pack(from, to, 1 << 20, 1 << 20) : pack(from, to, 256, 1), to)) compare(from, to);
    }

    private static List<Delta> pack(StateStore from, StateStore to, int messageBytes, int budgetBytes) {
        List<Backlog> wanted = new ArrayList<>();
        for (OriginLog log : from.logs.all()) {
            OriginLog theirs = to.logs.get(log.origin);
            long has = theirs == null ? 0 : theirs.clock;
            if (log.clock > has || log.hasBeyond()) wanted.add(new Backlog(log, Math.min(has, log.clock)));
        }
        if (wanted.isEmpty()) return List.of();
        List<Delta> carried = new ArrayList<>(); // in encoded form, without large values
        DeltaPacker packer = new DeltaPacker(from, messageBytes, false);
        packer.pack(wanted, budgetBytes);
        for (StateMessage.Encoded each : packer.packed())
            carried.add((Delta) StateMessage.decode(ByteBuffer.wrap(each.bytes())));
        return carried;
    }

    /** Returns false if the store learns that it missed forgotten removals. */
    private static boolean take(List<Delta> deltas, StateStore to) {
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

    /** Applies what {@link FullReconciliation} concludes from a comparison of all entries. */
    private static void compare(StateStore from, StateStore to) {
        VersionVector completed = from.logs.vector(Set.of(), log -> log.complete);
        TreeSet<StateKey> keys = new TreeSet<>();
        for (StateStore each : List.of(from, to)) {
            keys.addAll(each.entries().keySet());
            keys.addAll(each.pending.keySet());
        }
        for (StateKey key : keys) to.reset(key, withoutBytes(from.known(key)), completed);
        to.finishReset(completed, from.logs.vector(Set.of(), log -> log.collected));
    }

    private static Entry withoutBytes(Entry entry) {
        List<Sibling> siblings = new ArrayList<>();
        for (Sibling each : entry.siblings()) {
            Value value = each.value();
            if (value.id() != null) value = Value.absent(value.id());
            siblings.add(new Sibling(each.origin(), each.version(), each.timestamp(), value));
        }
        return new Entry(entry.context(), siblings);
    }

    private static void fetch(Case at, int node) {
        for (ContentId missing : at.stores[node].largeValues.missing())
            for (StateStore each : at.stores) {
                Value there = each.largeValues.get(missing);
                if (there != null) at.stores[node].onValueArrived(missing, there);
            }
    }

    private static boolean unsure(StateStore store) {
        for (OriginLog log : store.logs.all()) if (log.mayHaveGap()) return true;
        return false;
    }

    private static void check(Case at) {
        for (StateStore store : at.stores) {
            for (Entry entry : store.entries().values())
                for (Sibling each : entry.siblings())
                    for (long by : at.replaced.getOrDefault(each, Set.of()))
                        if (store.visibleVersion(origin((int) (by / 1000))) >= by % 1000)
                            throw new AssertionError(each.origin() + ":" + each.version() + " came back:" + at.way);
            for (Entry entry : store.pending.values())
                for (Sibling each : entry.siblings())
                    for (long by : at.replaced.getOrDefault(each, Set.of()))
                        if (store.logs.of(origin((int) (by / 1000))).complete >= by % 1000)
                            throw new AssertionError(
                                    each.origin() + ":" + each.version() + " is known again:" + at.way);
        }
    }

    private static void converge(Case from) {
        Case at = from.copy("; then");
        for (int round = 0; round < 4; round++)
            for (int a = 0; a < NODES; a++)
                for (int b = 0; b < NODES; b++) {
                    if (a == b) continue;
                    send(at.stores[a], at.stores[b], true);
                    if (unsure(at.stores[b])) compare(at.stores[a], at.stores[b]);
                    fetch(at, b);
                }
        check(at);
        for (StateStore store : at.stores)
            if (store.contentHash() != at.stores[0].contentHash() || store.logs.hash() != at.stores[0].logs.hash())
                throw new AssertionError("no agreement:" + from.way + "\n" + at.state());
    }
}
