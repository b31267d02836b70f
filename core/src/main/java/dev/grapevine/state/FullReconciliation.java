package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.internal.Backoff;
import dev.grapevine.internal.Invariant;
import dev.grapevine.state.StateMessage.Comparison;
import dev.grapevine.state.StateMessage.Entries;
import dev.grapevine.state.StateMessage.Fetch;
import dev.grapevine.state.StateMessage.Finished;
import dev.grapevine.state.StateMessage.PullEntries;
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
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles all entries with a peer when versions cannot show what is missing: after a truncated delta, or when
 * tombstones were collected before this node saw them. The cost grows with the difference, not with the state ({@link
 * Reconciler}).
 *
 * <p>The initiator merges every entry that only the responder has. Once it has all of them, it adopts the responder's
 * completed versions and drops the entries that the responder had seen and deleted. A node initiates with one peer at a
 * time. An interrupted session is harmless, because entries are only merged.
 *
 * <p>By then those versions are as old as the transfer was long, and the peer may have collected the tombstones that
 * followed. So a long <em>round</em> is followed by another with only the keys that have changed meanwhile, as in the
 * pre-copy migration of virtual machines (Clark et al., NSDI 2005). Rounds get shorter if the link can carry the writes.
 *
 * <p>A late or duplicate message can make two sessions look like one, as when either side has restarted. So the initiator
 * adopts versions only from a session that compared the set which it has decoded ({@link Finished#digests}).
 */
final class FullReconciliation {
    private static final int CHUNK_BYTES = 128 << 10; // the timeout must allow for two of the largest messages
    private static final int MAX_MESSAGES_PER_INPUT = 8;
    private static final int KEEPALIVE_INTERVALS = 4; // under half the timeout of a peer, whatever its bandwidth limit
    private static final int BYTES_PER_KEEPALIVE = 64; // of the bandwidth limit, so that they take a fraction of it
    // A choice between the cost of futile sessions and the delay of one that would succeed.
    private static final int MAX_BACKOFF_INTERVALS = 64;
    // A choice: more suits lossier links, and leaves a dead peer later.
    private static final int MAX_TIMEOUT_FACTOR = 8;
    // A choice: deltas make up for such a lag long before a live member's tombstones are collected without it.
    private static final int LAST_ROUND_INTERVALS = 10;

    private final class InitiatorSession {
        final Address peer;
        final int id = ++lastSessionId;
        // From the peer, ABSENT where it has none. Keys that were new here are left out: nothing is left to reconcile.
        final Map<StateKey, Entry> received = new LinkedHashMap<>();
        final PullWindow window = new PullWindow(context.settings.intervalNanos());
        final Set<StateKey> localOnly = new LinkedHashSet<>();
        final TreeSet<StateKey> changed =
                new TreeSet<>(); // keys that changed locally during the session, except by merging the peer's entries
        final Set<Origin> dropped =
                new HashSet<>(); // node state whose owner was reaped, and may return; never iterated
        final long gaps = gaps();
        int exchange = -1; // until the differences are known
        OptionalLong peerDigest = OptionalLong.empty(); // of the peer's ids that the requests rely on
        VersionVector adopted = VersionVector.EMPTY; // the peer's versions in the last round
        long roundStartNanos = context.nowNanos; // the first round includes the comparison
        long lastRoundNanos = Long.MAX_VALUE; // how long it took
        int receivedCount;
        boolean isPartial; // there was no memory for some entries
        long pulledNanos;
        long deadlineNanos = Long.MAX_VALUE; // set once the differences are known

        InitiatorSession(Address peer) {
            this.peer = peer;
        }

        boolean isFirstRound() {
            return lastRoundNanos == Long.MAX_VALUE;
        }
    }

    private static final class ResponderSession {
        final long startNanos;
        long activeNanos;

        @Nullable
        UnsentEntries unsent; // until the request is answered

        int creditBytes; // what the peer is ready to take

        final ChangedKeys changed = new ChangedKeys(); // since the comparison or the round began
        final Set<Long> digests = new LinkedHashSet<>(); // of the ids, whenever a comparison began with them
        int id; // the initiator's, from its first request
        int sentCount;
        long[] missingIds = {}; // ids that the peer listed and this node lacks

        @Nullable
        VersionVector completed; // completed versions when the round began

        ResponderSession(long nowNanos) {
            startNanos = nowNanos;
            activeNanos = nowNanos;
        }

        /** Returns whether the peer waits for this node's next message. */
        boolean isAwaited() {
            return unsent != null && (unsent.isEmpty() || creditBytes > 0);
        }
    }

    private record SessionKey(Address peer, int exchange) {}

    private final ReplicaContext context;
    private final Outbox outbox;
    private final GossipRounds rounds;
    private final StateStore store;
    private final SizeLimit limit;
    private final long timeoutNanos;
    private final IdMap ids;
    private final Reconciler reconciler;
    private final LinkedHashMap<SessionKey, ResponderSession> responderSessions = new LinkedHashMap<>(); // in turn
    private @Nullable InitiatorSession initiatorSession;
    private int lastSessionId;
    private boolean isMerging; // true while merging the peer's entries
    private long notBeforeNanos = Long.MIN_VALUE;
    private int failures; // of consecutive sessions
    private long repaidNanos; // when the bandwidth limit will have made up for the last entries
    private long nextKeepaliveNanos;

    FullReconciliation(ReplicaContext context, Outbox outbox, GossipRounds rounds, SizeLimit limit) {
        this.limit = limit;
        this.context = context;
        this.outbox = outbox;
        this.rounds = rounds;
        store = context.store;
        ids = store.ids;
        lastSessionId = (int) context.sharedOrigin.hash(); // a response to an earlier process must not count
        StateSettings settings = context.settings;
        timeoutNanos = 4 * settings.intervalNanos() + settings.transferNanos(CHUNK_BYTES);
        reconciler = new Reconciler(ids, timeoutNanos, context.random);
    }

    /** Updates the running sessions after an entry changed. */
    void onReplaced(StateKey key, Entry before, Entry after) {
        if (initiatorSession != null && !isMerging) {
            // Once the comparison is over, only values can be of interest.
            if (after.isAbsent() && initiatorSession.exchange >= 0) initiatorSession.changed.remove(key);
            else initiatorSession.changed.add(key);
        }
        // Node state that is dropped with its process was not deleted. The peer may not have heard of that end yet.
        Origin owner = !key.isShared() && after.isAbsent() && !before.isAbsent()
                ? before.context().origin(0)
                : null;
        boolean isDropped = owner != null && store.logs.get(owner) == null;
        if (isDropped && initiatorSession != null) initiatorSession.dropped.add(owner);
        for (ResponderSession session : responderSessions.values()) {
            UnsentEntries unsent = session.unsent;
            // Pruning tells the peer nothing. But it changes an id, which the first request may name.
            boolean isNews = session.completed == null
                    || !after.hasSiblingsOf(before)
                    || !after.context().isCoveredBy(before.context()::covers);
            if (isNews) session.changed.add(key, before.isAbsent() && (unsent == null || !unsent.lists(key)));
            if (after.isAbsent()) session.changed.onRemoved(key);
            if (unsent != null) unsent.onReplaced(key, before);
            if (isDropped && session.completed != null)
                session.completed = session.completed.filter(origin -> !Objects.equals(origin, owner));
        }
    }

    // ---- initiator ----

    /** Starts a session with this peer, unless one is running or the backoff has not elapsed. */
    void start(Address peer) {
        if (initiatorSession != null || context.nowNanos < notBeforeNanos) return;
        initiatorSession = new InitiatorSession(peer);
        store.indexIds();

        perform(reconciler.start(peer, context.nowNanos));
    }

    boolean isRunning() {
        return initiatorSession != null;
    }

    boolean isPullingFrom(Address peer) {
        return initiatorSession != null && initiatorSession.peer.equals(peer);
    }

    private void endSession(boolean failed) {
        Invariant.check(initiatorSession != null, "a session ends once");
        initiatorSession = null;
        failures = failed ? failures + 1 : 0;
        long periods = Backoff.delay(1, failures, MAX_BACKOFF_INTERVALS);
        periods += context.random.nextInt((int) periods);
        notBeforeNanos = context.nowNanos + periods * context.settings.intervalNanos();
    }

    /** Requests the entries once the differences are known. */
    private void onDifferences(InitiatorSession session, Effect.Ended ended) {
        if (ended.method() == Method.NONE) {
            endSession(true);
            return;
        }
        session.exchange = ended.exchange();
        session.localOnly.addAll(keys(ended.localOnly()));
        boolean allOthers = ended.method() == Method.FEW;
        if (!allOthers) session.peerDigest = OptionalLong.of(ended.remoteDigest());
        long[] requestedIds = allOthers ? listIds(session) : ended.remoteOnly();
        List<StateKey> changed = List.copyOf(session.changed); // after the comparison began
        request(session, allOthers ? Fetch.Scope.ALL_OTHERS : Fetch.Scope.LISTED, requestedIds, changed);
        session.deadlineNanos += uploadNanos(context.nowNanos - session.roundStartNanos);
    }

    /** Returns the ids that fit into a request. For the other keys, the peer sends what it has, as if they differed. */
    private long[] listIds(InitiatorSession session) {
        long[] all = ids.toArray();
        if (!context.limits.isExceeded(Limit.LISTED_IDS, all.length)) return all;
        int listed = context.limits.get(Limit.LISTED_IDS);
        session.localOnly.addAll(keys(Arrays.copyOfRange(all, listed, all.length)));
        return Arrays.copyOf(all, listed);
    }

    /** Returns the time to allow for the first request, whose ids take less than half the bytes of the comparison. */
    private static long uploadNanos(long comparisonNanos) {
        return 2 * comparisonNanos;
    }

    // Grows after failures: under packet loss TCP may need longer than the base timeout, and a late response is
    // useless.
    private long fetchDeadlineNanos() {
        return context.nowNanos + Backoff.delay(2 * timeoutNanos, failures, MAX_TIMEOUT_FACTOR * timeoutNanos);
    }

    private void request(InitiatorSession session, Fetch.Scope scope, long[] requestedIds, List<StateKey> keys) {
        keys.forEach(session.changed::remove);
        session.pulledNanos = context.nowNanos;
        session.deadlineNanos = fetchDeadlineNanos();
        outbox.send(session.peer, new Fetch(session.exchange, session.id, scope, requestedIds, keys), true);
    }

    void onMessage(Address from, Entries entries) {
        InitiatorSession session = initiatorSession;
        if (session == null || !session.peer.equals(from) || session.id != entries.session()) return;
        session.deadlineNanos = fetchDeadlineNanos();
        isMerging = true;
        for (KeyedEntry item : entries.items()) {
            if (isAccepted(item.key(), item.entry()) && !limit.admits(item.key(), item.entry())) {
                session.isPartial = true;
                // The peer has not deleted it, so it stays as it is.
                if (!store.entryOf(item.key()).isAbsent()) session.received.put(item.key(), store.entryOf(item.key()));
                continue;
            }
            boolean isNew = store.entryOf(item.key()).equals(Entry.ABSENT) && !session.localOnly.contains(item.key());
            boolean isMerged = isAccepted(item.key(), item.entry());
            if (isMerged) store.merge(item.key(), item.entry());
            if (isNew && isMerged && store.entryOf(item.key()).equals(item.entry()))
                session.received.remove(item.key());
            else session.received.put(item.key(), item.entry());
        }
        isMerging = false;
        session.receivedCount += entries.items().size();
        if (entries.awaitsPull()) {
            session.window.onReply(session.window.bytes(), context.nowNanos - session.pulledNanos);
            session.pulledNanos = context.nowNanos;
            outbox.sendBulk(from, new PullEntries(session.exchange, session.window.bytes()), true);
        }
        rounds.extend(false);
    }

    // Returns whether to merge an entry. This node's own node state and that of non-members are ignored.
    private boolean isAccepted(StateKey key, Entry entry) {
        return !entry.equals(Entry.ABSENT)
                && !isOwnNodeState(key)
                && (key.isShared() || context.members.accepts(entry.context().origin(0)));
    }

    private boolean isOwnNodeState(StateKey key) {
        return key.owner().equals(context.nodeStateOrigin.node());
    }

    void onMessage(Address from, Finished finished) {
        InitiatorSession session = initiatorSession;
        if (session == null || !session.peer.equals(from) || session.id != finished.session()) return;
        if (session.receivedCount != finished.sentCount()) return; // a batch was lost with its stream
        if (session.peerDigest.isEmpty())
            session.peerDigest = Arrays.stream(finished.digests()).findFirst();
        if (!finished.continues(session.peerDigest.orElse(0))) {
            endSession(true);
            return;
        }
        VersionVector peerCompleted = finished.completed();
        // Only in the first round has the peer sent whatever else it has for these keys.
        (session.isFirstRound() ? session.localOnly : session.changed).addAll(keys(finished.missingIds()));
        List<StateKey> arrivedMeanwhile = arrivedMeanwhile(session, peerCompleted);
        if (!arrivedMeanwhile.isEmpty()) CoverageProbe.RECONCILIATION_EXTENDED.hit();
        if (!arrivedMeanwhile.isEmpty()) request(session, Fetch.Scope.LISTED, new long[0], arrivedMeanwhile);
        else finishRound(session, peerCompleted, finished);
    }

    // Returns the keys that arrived from others meanwhile, with updates that the peer had seen and may have
    // overwritten.
    private List<StateKey> arrivedMeanwhile(InitiatorSession session, VersionVector peerCompleted) {
        return session.changed.stream()
                .filter(key -> !session.received.containsKey(key) && !session.localOnly.contains(key))
                .filter(key ->
                        store.entryOf(key).siblings().stream().anyMatch(sibling -> sibling.isCoveredBy(peerCompleted)))
                .toList();
    }

    private void finishRound(InitiatorSession session, VersionVector peerCompleted, Finished finished) {
        boolean hasMissedTombstones = hasMissedTombstones(finished);
        for (StateKey key : session.localOnly) session.received.putIfAbsent(key, Entry.ABSENT);
        session.received.forEach((key, remote) -> {
            if (remote.equals(Entry.ABSENT) ? isOwnNodeState(key) : !isAccepted(key, remote)) return;
            // If no update that this node lacks can explain a missing value, the peer may have lost it: see Auditor.
            boolean isUnexplained = key.isShared()
                    && !hasMissedTombstones
                    && store.hasSeen(remote.context())
                    && !store.entryOf(key).isTombstone();
            if (!isUnexplained) store.reconcile(key, remote, peerCompleted);
        });
        if (session.isPartial) {
            endSession(true);
            return;
        }
        Invariant.check(!isMerging, "a peer's progress is adopted after its entries");
        Invariant.check(
                session.receivedCount == finished.sentCount(),
                "a peer's progress is adopted only with all entries that it sent");
        CoverageProbe.RECONCILIATION_FINISHED.hit();
        // Adopt the peer's progress, except for this node's origins and those whose entries were ignored.
        store.finishReconciliation(
                peerCompleted.filter(origin -> context.members.accepts(origin)
                        && !session.dropped.contains(origin)
                        && store.isCompleted(origin, session.adopted.get(origin))
                        && !origin.equals(context.nodeStateOrigin)
                        && !origin.equals(context.sharedOrigin)),
                finished.collected());
        limit.onReconciled();
        long roundNanos = context.nowNanos - session.roundStartNanos;
        // If rounds do not get shorter, another peer may have a better link.
        if (roundNanos > LAST_ROUND_INTERVALS * context.settings.intervalNanos() && roundNanos < session.lastRoundNanos)
            startNextRound(session, peerCompleted);
        else endSession(!hasMissedTombstones && session.gaps != 0 && session.gaps == gaps());
        rounds.extend(false);
    }

    private void startNextRound(InitiatorSession session, VersionVector adopted) {
        session.adopted = adopted;
        session.lastRoundNanos = context.nowNanos - session.roundStartNanos;
        session.roundStartNanos = context.nowNanos;
        // The peer need not send what has arrived by broadcast, and says which of these entries it does not have.
        session.received.forEach((key, remote) -> {
            if (!remote.equals(store.entryOf(key))) session.changed.add(key);
        });
        long[] localIds = session.changed.stream()
                .filter(key -> !store.entryOf(key).isAbsent())
                .mapToLong(key -> store.entryOf(key).id(key))
                .toArray();
        session.changed.clear();
        session.received.clear();
        session.localOnly.clear();
        request(session, Fetch.Scope.CHANGED, localIds, List.of());
        session.deadlineNanos += session.lastRoundNanos / 2; // for the ids, which are much smaller than their entries
    }

    /** Returns whether the peer has collected tombstones of shared entries that this node has not completed. */
    private boolean hasMissedTombstones(Finished finished) {
        return !store.hasSeen(finished.collected().filter(Origin::shared));
    }

    /** Returns a hash of the logs that have a gap; 0 for none. A session that was started for one should change it. */
    private long gaps() {
        long hash = 0;
        for (OriginLog log : store.logs.all()) hash += log.mayHaveGap() ? log.gapDigest() : 0;
        return hash;
    }

    // ---- responder ----

    private void onSessionStarted(Address peer, int exchange) {
        SessionKey sessionKey = new SessionKey(peer, exchange);
        ResponderSession before = responderSessions.get(sessionKey);
        // The message may be a duplicate. The peer may use either response, so track changes since the first.
        if (before != null && before.completed == null) return;
        responderSessions.remove(sessionKey);
        while (context.limits.isReached(Limit.RECONCILIATION_SESSIONS, responderSessions.size()))
            responderSessions.pollFirstEntry();
        responderSessions.put(sessionKey, new ResponderSession(context.nowNanos));
    }

    void onMessage(Address from, Fetch fetch) {
        ResponderSession session = responderSessions.get(new SessionKey(from, fetch.exchange()));
        if (session == null) return;
        if (session.completed == null ? fetch.scope() == Fetch.Scope.CHANGED : session.id != fetch.session()) return;
        session.id = fetch.session();
        // A node initiates one session at a time, so it has abandoned any other that it fetched from.
        responderSessions
                .entrySet()
                .removeIf(other -> other.getKey().peer().equals(from)
                        && other.getKey().exchange() != fetch.exchange()
                        && other.getValue().completed != null);
        List<StateKey> keys = new ArrayList<>();
        if (session.completed == null || fetch.scope() == Fetch.Scope.CHANGED) {
            session.completed = store.logs.vector(log -> log.complete);
            keys.addAll(session.changed.takeAll());
        }
        long[] listed = Arrays.stream(fetch.ids()).sorted().toArray();
        long[] requestedIds = switch (fetch.scope()) {
            case LISTED -> listed;
            case ALL_OTHERS -> {
                keys.clear();
                yield ids.localOnly(listed);
            }
            case CHANGED -> {
                keys.removeIf(
                        key -> Arrays.binarySearch(listed, store.entryOf(key).id(key)) >= 0);
                yield new long[0];
            }
        };
        keys.addAll(fetch.keys());
        session.unsent = new UnsentEntries(store, session.completed, requestedIds, keys);
        if (fetch.scope() != Fetch.Scope.LISTED) session.missingIds = ids.remoteOnly(fetch.ids());
        session.creditBytes = PullWindow.MIN_BYTES;
        session.activeNanos = context.nowNanos;
    }

    void onMessage(Address from, PullEntries pull) {
        ResponderSession session = responderSessions.get(new SessionKey(from, pull.exchange()));
        if (session == null) return;
        if (session.completed == null) reconciler.keepAlive(from, context.nowNanos);
        if (pull.maxBytes() > 0) session.creditBytes = Math.min(pull.maxBytes(), PullWindow.MAX_BYTES);
        session.activeNanos = context.nowNanos;
    }

    /** Sends what the peers and the budget allow, in steps. Sessions take turns. */
    void respond() {
        if (responderSessions.isEmpty()) return;
        responderSessions.values().removeIf(this::hasExpired);
        if (responderSessions.isEmpty()) return;
        int messages = 0;
        for (SessionKey key : List.copyOf(responderSessions.keySet())) {
            ResponderSession session = responderSessions.get(key);
            if (session == null || !respondOnce(key, session)) continue;
            responderSessions.putLast(key, session);
            outbox.scheduleServe(context.nowNanos); // the peer applies this message while the next one is built
            if (++messages == MAX_MESSAGES_PER_INPUT) return;
        }
        if (messages == 0) keepAlive();
    }

    private boolean hasExpired(ResponderSession session) {
        long sinceNanos = session.isAwaited() ? Math.max(session.activeNanos, repaidNanos) : session.activeNanos;
        if (session.completed == null) sinceNanos += uploadNanos(session.activeNanos - session.startNanos);
        return context.nowNanos - sinceNanos > 2 * MAX_TIMEOUT_FACTOR * timeoutNanos;
    }

    /** One large entry may use up the budget for long. A peer that timed out meanwhile would fetch it again, for ever. */
    private void keepAlive() {
        if (responderSessions.values().stream().noneMatch(ResponderSession::isAwaited)) return;
        if (context.nowNanos >= nextKeepaliveNanos) {
            nextKeepaliveNanos = context.nowNanos + KEEPALIVE_INTERVALS * context.settings.intervalNanos();
            responderSessions.forEach((key, session) -> {
                if (!session.isAwaited()) return;
                outbox.sendBulk(key.peer(), new Entries(session.id, List.of(), false), true);
                nextKeepaliveNanos += context.settings.transferNanos(BYTES_PER_KEEPALIVE);
            });
        }
        outbox.scheduleServe(nextKeepaliveNanos);
    }

    /** Sends a session's next message. Returns false if there is none, or no budget for it. */
    private boolean respondOnce(SessionKey key, ResponderSession session) {
        VersionVector completed = session.completed;
        UnsentEntries unsent = session.unsent;
        if (completed == null || unsent == null || !session.isAwaited()) return false;
        if (!outbox.takeBulkTurn()) return false;
        session.activeNanos = context.nowNanos;
        if (!unsent.isEmpty()) {
            List<KeyedEntry> items = nextBatch(session, unsent);
            boolean awaitsPull = !unsent.isEmpty() && session.creditBytes <= 0;
            outbox.sendBulk(key.peer(), new Entries(session.id, items, awaitsPull), true);
            // Gossip may take half of the limit.
            repaidNanos = context.nowNanos + 2 * (outbox.budget.availableAtNanos(1) - context.nowNanos);
            return true;
        }
        session.unsent = null;
        VersionVector collected = store.logs.vector(log -> log.collected);
        outbox.send(
                key.peer(),
                new Finished(
                        session.id,
                        session.sentCount,
                        session.missingIds,
                        completed,
                        collected,
                        session.digests.stream().mapToLong(Long::longValue).toArray()),
                true);
        return true;
    }

    private List<KeyedEntry> nextBatch(ResponderSession session, UnsentEntries unsent) {
        List<KeyedEntry> items = new ArrayList<>();
        int bytes = 0;
        int maxBytes = context.limits.get(Limit.RECONCILIATION_BATCH_BYTES);
        while (bytes < session.creditBytes && !unsent.isEmpty()) {
            if (Limit.RECONCILIATION_BATCH_BYTES.crossedIf(bytes >= maxBytes)) break;
            KeyedEntry item = unsent.poll();
            if (item == null) continue;
            items.add(item);
            Entry entry = item.entry();
            bytes += 40 + item.key().name().length() + 20 * entry.context().size();
            for (Sibling sibling : entry.siblings())
                bytes += 20 + sibling.value().size();
        }
        session.creditBytes -= bytes;
        session.sentCount += items.size();
        return items;
    }

    // ---- both roles ----

    /** Ends all sessions, because this node is about to forget updates that it had completed. */
    void abort() {
        reconciler.cancel();
        initiatorSession = null;
        responderSessions.clear();
    }

    void onMessage(Address from, ReconcileMessage message) {
        store.indexIds();
        perform(reconciler.onMessage(from, message, context.nowNanos));
        ResponderSession session = responderSessions.get(new SessionKey(from, message.exchange()));
        if (session == null || session.completed != null) return;
        session.activeNanos = context.nowNanos;
        if (!message.beginsComparison()) return;
        session.changed.keepAll();
        if (session.digests.size() < Finished.MAX_DIGESTS) session.digests.add(ids.digest());
    }

    long nextDeadlineNanos() {
        return Math.min(
                reconciler.nextDeadlineNanos(),
                initiatorSession == null ? Long.MAX_VALUE : initiatorSession.deadlineNanos);
    }

    /** @param isArriving whether a message from a peer has arrived in part */
    void tick(Predicate<Address> isArriving) {
        if (initiatorSession != null
                && context.nowNanos >= reconciler.nextDeadlineNanos()
                && isArriving.test(initiatorSession.peer))
            outbox.sendBulk(initiatorSession.peer, new PullEntries(reconciler.extend(context.nowNanos), 0), true);
        perform(reconciler.tick(context.nowNanos));
        InitiatorSession session = initiatorSession;
        if (session == null || context.nowNanos < session.deadlineNanos) return;
        if (isArriving.test(session.peer)) {
            session.deadlineNanos = fetchDeadlineNanos();
            outbox.sendBulk(session.peer, new PullEntries(session.exchange, 0), true);
        } else {
            CoverageProbe.RECONCILIATION_TIMED_OUT.hit();
            endSession(session.receivedCount == 0); // if entries arrived, less will differ next time
        }
    }

    private void perform(List<Effect> effects) {
        for (Effect effect : effects) {
            switch (effect) {
                case Effect.Send(Address to, ReconcileMessage message) -> outbox.send(to, new Comparison(message));
                case Effect.Started(Address peer, int exchange) -> onSessionStarted(peer, exchange);
                case Effect.Ended ended -> {
                    if (initiatorSession != null) onDifferences(initiatorSession, ended);
                }
            }
        }
    }

    private List<StateKey> keys(long[] entryIds) {
        return Arrays.stream(entryIds)
                .mapToObj(store::keyOfId)
                .filter(Objects::nonNull)
                .toList();
    }
}
