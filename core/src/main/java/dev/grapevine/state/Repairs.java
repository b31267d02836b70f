package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.StateMessage.Comparison;
import dev.grapevine.state.StateMessage.Entries;
import dev.grapevine.state.StateMessage.Fetch;
import dev.grapevine.state.StateMessage.Finished;
import dev.grapevine.state.reconcile.IdMap;
import dev.grapevine.state.reconcile.ReconcileMessage;
import dev.grapevine.state.reconcile.Reconciler;
import dev.grapevine.state.reconcile.Reconciler.Effect;
import dev.grapevine.state.reconcile.Reconciler.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Compares all entries with a peer's if versions cannot show what is missing: after an incomplete delta, or if removals
 * were forgotten before this node saw them. The cost grows with the difference, not with the state ({@link Reconciler}).
 *
 * <p>The learner starts, and takes every entry that only the teacher has. Once it surely has all of them, it counts the
 * teacher's completed updates as its own, and drops the entries that the teacher knew but no longer has. A node learns
 * from one peer at a time. A comparison that breaks off does no harm, since entries are only joined.
 */
final class Repairs {
    private static final int CHUNK_BYTES = 128 << 10; // two of the longest messages must fit into the timeout
    private static final int PART_BYTES = 32 << 10;
    private static final int MAX_CHANGED = 4096; // most keys that may change on either side meanwhile
    private static final int MAX_TAUGHT = 64;
    private static final int MAX_BACKOFF = 6;
    private static final int LISTED_AT_ONCE = 2_000;
    private static final long LIST_NANOS = 1_000_000;

    private static final class Learning {
        final Address peer;
        final Map<StateKey, Entry> received = new LinkedHashMap<>(); // from the peer; ABSENT where it has none
        final Set<StateKey> onlyHere = new LinkedHashSet<>();
        final TreeSet<StateKey> changed = new TreeSet<>(); // keys changed here, but not by the peer
        int exchange;
        long deadlineNanos = Long.MAX_VALUE; // set once the differences are known

        @Nullable
        VersionVector seen; // by the peer at the first request

        Learning(Address peer) {
            this.peer = peer;
        }
    }

    private static final class Teaching {
        final long sinceNanos;
        final LinkedHashSet<StateKey> queue = new LinkedHashSet<>();
        final Set<StateKey> changed = new TreeSet<>(); // before the first request
        final Set<Long> old = new HashSet<>(); // origins that the peer listed
        int given;
        long[] lacking = {}; // ids that the peer listed
        boolean owesAnswer;

        @Nullable
        VersionVector seen; // at the first request

        Teaching(long nowNanos) {
            sinceNanos = nowNanos;
        }
    }

    private record Comparing(Address peer, int exchange) {}

    private final StateReplica replica;
    private final StateStore store;
    private final long patienceNanos;
    private final IdMap<StateKey> ids = new IdMap<>();
    private @Nullable StateKey unlisted; // the restored entries from this key on have no id yet
    private long listNanos; // when to list some of them
    private final Reconciler reconciler;
    private final LinkedHashMap<Comparing, Teaching> taught = new LinkedHashMap<>(); // oldest first
    private @Nullable Learning learning;
    private boolean isTaking; // entries from the peer
    private long notBeforeNanos = Long.MIN_VALUE;
    private int fruitless;

    Repairs(StateReplica replica) {
        this.replica = replica;
        store = replica.store;
        StateSettings settings = replica.settings;
        patienceNanos = 4 * settings.intervalNanos() + (long) (CHUNK_BYTES * 1e9 / settings.bytesPerSecond());
        reconciler = new Reconciler(ids, patienceNanos, replica.random);
        restored();
    }

    /** All entries came from the disk. Their ids, hashes and slots are made bit by bit, before a peer needs them. */
    void restored() {
        store.pending.forEach((key, known) -> ids.put(known.id(key), key));
        unlisted = store.entries().isEmpty() ? null : store.entries().firstKey();
        listNanos = replica.nowNanos + LIST_NANOS;
    }

    private void list(int most) {
        int left = most;
        for (StateKey key = unlisted; key != null; key = store.entries().higherKey(key)) {
            unlisted = key;
            if (left-- == 0) return;
            Entry known = store.known(key);
            if (!known.equals(Entry.ABSENT)) ids.put(known.id(key), key);
        }
        unlisted = null;
    }

    /** An entry has changed. */
    void replaced(StateKey key, Entry before, Entry after) {
        if (!before.equals(Entry.ABSENT)) ids.remove(before.id(key));
        if (!after.equals(Entry.ABSENT)) ids.put(after.id(key), key);
        if (learning != null && !isTaking) learning.changed.add(key);
        for (Teaching each : taught.values())
            if (each.seen == null && each.changed.size() <= MAX_CHANGED) each.changed.add(key);
    }

    // ---- learning ----

    /** Updates may be missing here, and this peer may have them. When bytes are short, updates go first. */
    void unsure(Address peer) {
        if (2 * replica.budget.left(replica.nowNanos) > replica.budget.most()) missed(peer);
    }

    /** This node missed removals that others have forgotten; this peer can help. */
    void missed(Address peer) {
        if (learning != null || replica.nowNanos < notBeforeNanos || replica.budget.left(replica.nowNanos) <= 0) return;
        list(Integer.MAX_VALUE);
        learning = new Learning(peer);

        perform(reconciler.start(peer, replica.nowNanos));
    }

    boolean isLearningFrom(Address peer) {
        return learning != null && learning.peer.equals(peer);
    }

    private void pause(boolean inVain) {
        learning = null;
        fruitless = inVain ? Math.min(fruitless + 1, MAX_BACKOFF) : 0;
        long periods = (1L << fruitless) + replica.random.nextInt(1 << fruitless);
        notBeforeNanos = replica.nowNanos + periods * replica.settings.intervalNanos();
    }

    /** The differences are known. */
    private void compared(Learning session, Effect.Ended ended) {
        if (ended.method() == Method.NONE || session.changed.size() > MAX_CHANGED) {
            pause(true);
            return;
        }
        session.exchange = ended.exchange();
        session.onlyHere.addAll(keys(ended.onlyHere()));
        boolean others = ended.method() == Method.FEW;
        long[] wanted = others ? ids.toArray() : ended.onlyThere();
        request(session, others, wanted, List.copyOf(session.changed)); // the comparison is outdated for these
    }

    private void request(Learning session, boolean others, long[] wanted, List<StateKey> keys) {
        session.changed.clear();
        session.deadlineNanos = replica.nowNanos + patienceNanos;
        // The peer may have put aside writers that only differing entries name. On request it says how far it knows
        // them.
        VersionVector named = VersionVector.EMPTY;
        for (StateKey key : session.onlyHere)
            named = named.join(store.known(key).context());
        for (StateKey key : keys) named = named.join(store.known(key).context());
        VersionVector differs = named;
        long[] old = store.logs.all().stream()
                .filter(log -> log.origin.shared() && log.isOfUse() && (others || differs.get(log.origin) > 0))
                .mapToLong(log -> log.origin.hash())
                .toArray();
        replica.send(session.peer, new Fetch(session.exchange, others, wanted, keys, old), true);
    }

    void received(Address from, Entries entries) {
        Learning session = learning;
        if (session == null || !session.peer.equals(from) || session.exchange != entries.exchange()) return;
        session.deadlineNanos = replica.nowNanos + patienceNanos;
        isTaking = true;
        for (KeyedEntry item : entries.items()) {
            session.received.put(item.key(), item.entry());
            if (counts(item.key(), item.entry())) store.merge(item.key(), item.entry());
        }
        isTaking = false;
        replica.advanced();
    }

    // Ignores this node's own facts, and those of nodes that are no members here.
    private boolean counts(StateKey key, Entry entry) {
        return !entry.equals(Entry.ABSENT)
                && !isOurs(key)
                && (key.isShared() || replica.members.include(entry.context().origin(0)));
    }

    private boolean isOurs(StateKey key) {
        return key.owner().equals(replica.facts.node());
    }

    void received(Address from, Finished finished) {
        Learning session = learning;
        if (session == null || !session.peer.equals(from) || session.exchange != finished.exchange()) return;
        if (session.received.size() != finished.given()) return; // a part was lost with its stream
        if (session.changed.size() > MAX_CHANGED) {
            pause(true);
            return;
        }
        VersionVector seen = session.seen == null ? finished.seen() : session.seen;
        session.seen = seen;
        session.onlyHere.addAll(keys(finished.lacking()));
        List<StateKey> arrivedMeanwhile = arrivedMeanwhile(session, seen);
        if (!arrivedMeanwhile.isEmpty()) request(session, false, new long[0], arrivedMeanwhile);
        else conclude(session, seen, finished);
    }

    // Keys that arrived from others meanwhile, with updates that the peer knew but may have replaced.
    private List<StateKey> arrivedMeanwhile(Learning session, VersionVector seen) {
        return session.changed.stream()
                .filter(key -> !session.received.containsKey(key) && !session.onlyHere.contains(key))
                .filter(key -> store.known(key).siblings().stream().anyMatch(each -> each.isIn(seen)))
                .toList();
    }

    private void conclude(Learning session, VersionVector seen, Finished finished) {
        session.received.forEach((key, theirs) -> {
            if (theirs.equals(Entry.ABSENT) ? !isOurs(key) : counts(key, theirs)) store.reset(key, theirs, seen);
        });
        for (StateKey key : session.onlyHere)
            if (!session.received.containsKey(key) && !isOurs(key)) store.reset(key, Entry.ABSENT, seen);
        boolean wasUnsure = isUnsure();
        // Not of facts whose entries were ignored, nor of our own updates.
        store.resetDone(
                seen.only(origin -> replica.members.include(origin)
                        && !origin.equals(replica.facts)
                        && !origin.equals(replica.shared)),
                finished.collected());
        store.logs.aged(finished.ages(), replica.nowNanos);
        pause(wasUnsure && isUnsure());
        replica.advanced();
    }

    private boolean isUnsure() {
        for (OriginLog log : store.logs.all()) if (log.isUnsure()) return true;
        return false;
    }

    // ---- teaching ----

    private void begun(Address peer, int exchange) {
        taught.values().removeIf(each -> replica.nowNanos - each.sinceNanos > 8 * patienceNanos && !each.owesAnswer);
        Comparing comparing = new Comparing(peer, exchange);
        Teaching before = taught.get(comparing);
        // The message may arrive twice. The peer may use either answer, so changes since the first one count.
        if (before != null && before.seen == null) return;
        taught.remove(comparing);
        while (taught.size() >= MAX_TAUGHT) taught.pollFirstEntry();
        taught.put(comparing, new Teaching(replica.nowNanos));
    }

    void received(Address from, Fetch fetch) {
        Teaching session = taught.get(new Comparing(from, fetch.exchange()));
        if (session == null || session.changed.size() > MAX_CHANGED) return; // the peer starts again after a while
        for (long each : fetch.old()) session.old.add(each);
        store.logs.rest(replica.nowNanos);
        Set<Long> old = session.old;
        // A new node learns of all past lives, to recognise old copies of what they wrote.
        if (fetch.others() && fetch.ids().length == 0) {
            old = new HashSet<>();
            for (OriginLog log : store.logs.everything()) old.add(log.origin.hash());
        }
        if (session.seen == null) session.seen = store.logs.vector(old, log -> log.complete);
        session.queue.addAll(session.changed);
        session.changed.clear();
        session.queue.addAll(keys(fetch.others() ? ids.others(fetch.ids()) : fetch.ids()));
        session.queue.addAll(fetch.keys());
        if (fetch.others()) session.lacking = ids.unknown(fetch.ids());
        session.owesAnswer = true;
    }

    /** Sends as much as the budget allows now. */
    private void teach() {
        for (Map.Entry<Comparing, Teaching> each : taught.entrySet()) {
            Address peer = each.getKey().peer();
            int exchange = each.getKey().exchange();
            Teaching session = each.getValue();
            VersionVector seen = session.seen;
            while (seen != null && session.owesAnswer) {
                if (replica.deltas.isOwing() || replica.budget.left(replica.nowNanos) <= 0) {
                    replica.serveSoon();
                    return;
                }
                if (!session.queue.isEmpty()) {
                    replica.send(peer, new Entries(exchange, part(session)), true);
                    continue;
                }
                session.owesAnswer = false;
                VersionVector collected = store.logs.vector(session.old, log -> log.collected);
                VersionVector ages = store.logs.ages(replica.nowNanos);
                replica.send(peer, new Finished(exchange, session.given, session.lacking, seen, collected, ages), true);
            }
        }
    }

    private List<KeyedEntry> part(Teaching session) {
        List<KeyedEntry> items = new ArrayList<>();
        for (int bytes = 0; bytes < PART_BYTES && !session.queue.isEmpty(); ) {
            StateKey key = session.queue.removeFirst();
            Entry entry = store.known(key);
            items.add(new KeyedEntry(key, entry));
            bytes += 40 + key.name().length() + 20 * entry.context().size();
            for (Sibling each : entry.siblings())
                bytes += 20 + Math.min(Value.INLINE_BYTES, each.value().size());
        }
        session.given += items.size();
        return items;
    }

    // ---- both ----

    void received(Address from, ReconcileMessage message) {
        list(Integer.MAX_VALUE);

        perform(reconciler.received(from, message, replica.nowNanos));
    }

    long nextDeadlineNanos() {
        if (unlisted != null) return listNanos;
        return Math.min(reconciler.nextDeadlineNanos(), learning == null ? Long.MAX_VALUE : learning.deadlineNanos);
    }

    void tick() {
        if (unlisted != null && replica.nowNanos >= listNanos) {
            list(LISTED_AT_ONCE);
            store.shown.hash(LISTED_AT_ONCE);
            for (OriginLog log : store.logs.all()) log.index(LISTED_AT_ONCE);
            listNanos = replica.nowNanos + LIST_NANOS;
        }
        perform(reconciler.tick(replica.nowNanos));
        Learning session = learning;
        // If entries arrived, less will differ next time.
        if (session != null && replica.nowNanos >= session.deadlineNanos) pause(session.received.isEmpty());
        teach();
    }

    private void perform(List<Effect> effects) {
        for (Effect effect : effects) {
            switch (effect) {
                case Effect.Send(Address to, ReconcileMessage message) -> replica.send(to, new Comparison(message));
                case Effect.Begun(Address peer, int exchange) -> begun(peer, exchange);
                case Effect.Ended ended -> {
                    if (learning != null) compared(learning, ended);
                }
            }
        }
    }

    private List<StateKey> keys(long[] of) {
        return Arrays.stream(of).mapToObj(ids::get).filter(Objects::nonNull).toList();
    }
}
