package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.Convergence;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.Drainable;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.protocol.MemberSnapshot.Change;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.state.ReplicaContext.Timer;
import dev.grapevine.state.StateMessage.Comparison;
import dev.grapevine.state.StateMessage.Delta;
import dev.grapevine.state.StateMessage.Digests;
import dev.grapevine.state.StateMessage.Encoded;
import dev.grapevine.state.StateMessage.Entries;
import dev.grapevine.state.StateMessage.Fetch;
import dev.grapevine.state.StateMessage.Finished;
import dev.grapevine.state.StateMessage.Offer;
import dev.grapevine.state.StateMessage.Pull;
import dev.grapevine.state.StateMessage.PullEntries;
import dev.grapevine.state.StateMessage.Request;
import dev.grapevine.state.StateMessage.Summary;
import dev.grapevine.state.StateMessage.Watch;
import dev.grapevine.state.reconcile.ReconcileMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One node's replica of the cluster state, synchronized by Scuttlebutt reconciliation.
 *
 * <p>{@link StateStore} holds the entries. {@link WriteQueue} applies local writes and {@link WriteSpreader} spreads them.
 * {@link Scuttlebutt} finds what two nodes lack, {@link DeltaExchange} sends it if it is little, and otherwise {@link
 * DeltaPuller} pulls it. {@link FullReconciliation} takes over when versions cannot show what is missing.
 * {@link Watches} learn which members have an update. This class wires the parts and routes inputs; none of them knows it.
 */
public final class StateReplica implements Protocol<StateMessage, StateCommand>, Drainable {
    private static final String WRITES = "writes to replicated state: ";

    private final ReplicaContext context;
    private final StateStore store;
    private final Outbox outbox;
    private final GossipRounds rounds;
    private final Followers followers;
    private final WriteSpreader spreader;
    private final FullReconciliation reconciliation;
    private final ZoneFallback zoneFallback;
    private final DeltaPuller puller;
    private final PullResponder pulls;
    private final DeltaExchange deltas;
    private final Scuttlebutt scuttlebutt;
    private final Watches watches;
    private final AckedVersions acked;
    private final ReplicationWaits waits;
    private final ConvergenceTracker convergence;
    private final StabilityTracker stability;
    private final CounterCompactor counters;
    private final CounterWriter counterWriter;
    private final SetCompactor sets;
    private final WriteQueue writes;
    private final SizeLimit limit;
    private final Quotas quotas;
    private final ChangePublisher changes;
    private final LwwDeletes lwwDeletes;
    private final RestartGrace restartGrace;
    private final Purges purges;
    private final Expiry expiry;
    private final MajorityClock majorityClock;
    private final HistoryGuard history;
    private final Laggards laggards;
    private final VersionRefuter refuter;
    private final Audits audits;
    private final Checkpointer checkpointer;
    private @Nullable StateLoader loader; // until the last batch has arrived
    private @Nullable StatePersister persister;
    private List<Effect<StateMessage>> effects = new ArrayList<>();
    private int persistIndex; // in effects
    private boolean started;
    private boolean hasJoinedOthers;
    private long checkedLogs; // how many had been created when all origins were last checked

    /**
     * Creates a replica.
     *
     * @param name of this node
     * @param generation of its process
     * @param random exclusive to this node
     * @param hashSecret a random number that peers cannot guess, so that they cannot choose keys that collide in this
     *     node's hash tables. It affects only speed
     */
    public StateReplica(String name, long generation, StateSettings settings, RandomGenerator random, long hashSecret) {
        this(
                name,
                generation,
                settings,
                random,
                new StateStore(TombstoneCollector.SPARE_ORIGINS, hashSecret, settings.limits()));
    }

    /** Creates a replica that takes ownership of {@code store}, the state of an earlier process of this node. */
    StateReplica(String name, long generation, StateSettings settings, RandomGenerator random, StateStore store) {
        this.store = store;
        context = new ReplicaContext(name, generation, settings, random, store, this::publish);
        outbox = new Outbox(context, effect -> effects.add(effect));
        rounds = new GossipRounds(context);
        Runnable newGeneration = () -> effects.add(new Effect.NewGeneration<>());
        refuter = new VersionRefuter(context, newGeneration);
        followers = new Followers(context, outbox);
        spreader = new WriteSpreader(context, outbox, followers);
        limit = new SizeLimit(context);
        quotas = new Quotas(context, limit);
        reconciliation = new FullReconciliation(context, outbox, rounds, limit);
        zoneFallback = new ZoneFallback(context, outbox);
        puller = new DeltaPuller(context, outbox, rounds, refuter, spreader, reconciliation, zoneFallback, limit);
        pulls = new PullResponder(context, outbox, puller);
        deltas =
                new DeltaExchange(context, outbox, rounds, refuter, reconciliation, puller, pulls, limit, zoneFallback);
        scuttlebutt = new Scuttlebutt(context, outbox, rounds, refuter, reconciliation, puller, deltas);
        watches = new Watches(context, outbox);
        acked = new AckedVersions(context, watches);
        waits = new ReplicationWaits(context, acked, watches, spreader, this::complete);
        convergence = new ConvergenceTracker(context, acked, watches);
        stability = new StabilityTracker(context, outbox, watches);
        counters = new CounterCompactor(context, watches);
        counterWriter = new CounterWriter(context, quotas);
        sets = new SetCompactor(context);
        writes = new WriteQueue(context, followers, spreader, counterWriter, quotas, effect -> effects.add(effect));
        changes = new ChangePublisher(context);
        lwwDeletes = new LwwDeletes(context);
        restartGrace = new RestartGrace(context);
        majorityClock = new MajorityClock(context, outbox);
        purges = new Purges(context);
        expiry = new Expiry(context, majorityClock, purges);
        history = new HistoryGuard(context, outbox, reconciliation, waits, limit, scuttlebutt::begin, newGeneration);
        laggards = new Laggards(context, limit);
        checkpointer = new Checkpointer(context, history, laggards, lwwDeletes, majorityClock, limit);
        audits = new Audits(context, outbox, rounds, limit, purges, this::complete);
        store.listener = this::onReplaced;
        store.checkpoints.onGapClosed = () -> publish(new StateEvent.GapClosed());
    }

    /** Publishes {@link StateEvent.Persist} events from now on. */
    public void enablePersistence() {
        persister = new StatePersister(store, context.nodeStateOrigin.node());
    }

    /**
     * Returns a snapshot that is equivalent to all {@link StateEvent.Persist} events so far, for log compaction. Another
     * thread may consume it.
     */
    public Stream<StorageRecord> persistentRecords() {
        return persister == null ? Stream.empty() : persister.snapshot();
    }

    private void onReplaced(StateKey key, Entry before, Entry after) {
        reconciliation.onReplaced(key, before, after);
        lwwDeletes.onReplaced(key, before, after);
        purges.onReplaced(key, after);
        limit.onReplaced(key, after);
        quotas.onReplaced(key, after);
        laggards.onReplaced(key, after);
        sets.onReplaced(key, after);
        if (CounterDeletes.counterOf(key) instanceof String namespace) counters.onDeleted(namespace);
        if (Namespaces.isCounter(key.namespace())) {
            counterWriter.onReplaced(key, after);
            counters.onReplaced(key, before, after);
            counters.checkSum(key, before, after);
        }
        if (persister != null) persister.onReplaced(key, before, after);
    }

    // ---- inputs ----

    /** Refreshes the members, handles the input and due timers, and then publishes all changes. */
    @Override
    public void handle(
            Input<StateMessage, StateCommand> input, ProtocolContext node, List<Effect<StateMessage>> effects) {
        this.effects = effects;
        context.begin(node);
        outbox.datagramBytes = node.maxDatagramBytes() - Stamp.BYTES;
        context.clock.wallClock(node.epochMillis());
        store.visible.deadlines.setTime(context.clock.wallMillis(), context.nowNanos);
        context.isJoining = node.isJoining();
        context.isColdStart = context.isJoining && node.isColdStart();
        if (input instanceof Input.ClockJumped(long nanos) && nanos > 0) onResume(nanos);
        if (input instanceof Input.MembershipChanged(MembershipEvent.Paused paused)) onResume(paused.pauseNanos());
        context.members.onLiveCount(node.liveMembers(), isGracefulLeave(input), context.nowNanos);
        persistIndex = effects.size();
        long logsBefore = store.logs.hash();
        refreshMembers(input, node);
        hasJoinedOthers |= !context.isJoining && context.view.size() > 1;
        switch (input) {
            case Input.Received(Address from, StateMessage.Stamped(Stamp stamp, StateMessage message)) ->
                onMessage(from, stamp, message);
            case Input.Received(Address from, StateMessage message) -> onMessage(from, Stamp.NONE, message);
            case Input.CommandReceived(long id, StateCommand command) -> {
                try {
                    onCommand(id, command);
                } catch (CommandRejectedException e) {
                    reject(id, e.reason(), e.getMessage());
                } catch (IllegalArgumentException e) {
                    reject(id, RejectionReason.INVALID, String.valueOf(e.getMessage()));
                }
            }
            case Input.DigestMismatch(Address peer) -> scuttlebutt.begin(peer);
            case Input.SendFailed(Address peer) -> {
                puller.stop(peer);
                pulls.onReplyLost(peer);
            }
            default -> {}
        }
        if (input instanceof Input.Tick) tick(node);
        writes.admit(); // after the due timers, or the tick would consume the one that this sets
        restartGrace.tick();
        expiry.tick();
        limit.announce();
        sets.compact();
        if (store.repeatDeletes(context.sharedOrigin)) context.onLocalWrite(context.sharedOrigin);
        history.update();
        laggards.announce();
        checkpointer.schedule();
        counters.update();
        if (!context.written.isEmpty()) spreadWrites(node);
        pulls.serve();
        reconciliation.respond();
        if (store.logs.hash() != logsBefore) watches.onAdvanced();
        waits.update(input instanceof Input.Tick);
        convergence.update();
        stability.schedule();
        writes.updateCredit(node.hasNameConflict());
        changes.publish();
        StateEvent persist = persister == null ? null : persister.pollChanges();
        if (persist != null) effects.add(persistIndex, new Effect.Publish<>(persist)); // before any command completes
    }

    private void onResume(long pauseNanos) {
        context.members.onResume(pauseNanos, context.nowNanos);
        counterWriter.onResume(pauseNanos);
        followers.onResume(pauseNanos);
        history.onResume(pauseNanos);
    }

    private void spreadWrites(ProtocolContext node) {
        // The replica also writes without a command, and a stale list may lack the members that must hear of it.
        MemberSnapshot snapshot = node.freshSnapshot();
        if (!context.members.isCurrent(snapshot)) updateMembers(snapshot, node.self());
        for (Origin origin : context.written) {
            OriginLog log = store.logs.get(origin);
            if (log == null) continue;
            rounds.onAdvanced(log);
            convergence.onLocalWrite(origin);
        }
        context.written.clear();
        rounds.extend(spreader.spread());
    }

    private static boolean isGracefulLeave(Input<StateMessage, StateCommand> input) {
        if (!(input instanceof Input.MembershipChanged(MembershipEvent.MemberChanged change))) return false;
        Member before = change.before();
        return before != null && before.isLive() && change.member().status() == Status.LEFT;
    }

    private void onCommand(long id, StateCommand command) {
        switch (command) {
            case StateCommand.Update update -> writes.submit(id, List.of(update), false);
            case StateCommand.Batch(List<StateCommand.Update> updates) -> writes.submit(id, updates, true);
            case StateCommand.AcceptedBatch batch -> writes.submit(id, batch);
            case StateCommand.AwaitReplication wait -> waits.add(id, wait);
            case StateCommand.SetQuota(String collection, long bytes) -> {
                quotas.set(collection, bytes);
                complete(id, true);
            }
            case StateCommand.SetStored(List<String> namespaces) -> {
                store.storedNamespaces = Set.copyOf(namespaces);
                complete(id, true);
            }
            case StateCommand.TrackConvergence() -> {
                convergence.track();
                complete(id, true);
            }
            case StateCommand.Verify(long timeoutNanos) -> audits.verify(id, timeoutNanos);
            case StateCommand.Restore restore -> {
                restore(restore);
                complete(id, true);
            }
        }
    }

    private void onMessage(Address from, Stamp stamp, StateMessage message) {
        if (!(message instanceof StateMessage.Handshake)) {
            if (!history.admits(from, stamp)) return;
            laggards.onStamp(from, stamp);
        }
        switch (message) {
            case StateMessage.Handshake handshake -> history.onHandshake(from, handshake);
            case Summary summary -> scuttlebutt.onMessage(from, summary);
            case Offer offer -> puller.onOffer(from, offer);
            case Pull pull -> {
                followers.onPull(from, pull);
                acked.onPull(pull);
                pulls.onPull(from, pull);
            }

            case Digests digests -> scuttlebutt.onMessage(from, digests);
            case Request request -> deltas.request(from, StateMessage.OriginVersion.byOrigin(request.versions()));
            case Delta delta -> deltas.onDelta(from, delta);
            case Watch watch -> watches.onMessage(from, watch, counters::agrees);
            case StateMessage.Stable stable -> stability.onStable(stable);
            case Comparison(ReconcileMessage compare) -> reconciliation.onMessage(from, compare);
            case Fetch fetch -> reconciliation.onMessage(from, fetch);
            case PullEntries pull -> reconciliation.onMessage(from, pull);
            case Entries entries -> reconciliation.onMessage(from, entries);
            case Finished finished -> reconciliation.onMessage(from, finished);

            case StateMessage.TimeRequest() -> majorityClock.onRequest(from);
            case StateMessage.TimeReply reply -> majorityClock.onReply(from, reply);
            case StateMessage.Audit(AuditMessage audit) -> audits.onMessage(from, audit);
            case StateMessage.Stamped nested -> throw new IllegalArgumentException("message is wrapped twice");
            case Encoded encoded -> throw new IllegalArgumentException("message was not decoded");
        }
    }

    private void restore(StateCommand.Restore batch) {
        if (!store.visible.table.isEmpty())
            throw new CommandRejectedException(
                    RejectionReason.CONFLICT, "state can only be restored into an empty store");
        StateLoader activeLoader = loader == null ? new StateLoader(context.nodeStateOrigin.node()) : loader;
        loader = batch.more() ? activeLoader : null;
        activeLoader.add(batch.items(), batch.intact());
        if (batch.more()) return;
        // All of it is already persisted.
        store.listener = (key, before, after) -> {
            lwwDeletes.onReplaced(key, before, after);
            purges.onReplaced(key, after);
            quotas.onReplaced(key, after);
        };
        activeLoader.fill(store, context.nodeStateOrigin);
        store.listener = this::onReplaced;
        if (persister != null) persister.onRestored(activeLoader);
        expiry.onRestored();
        counters.onRestored();
        history.onRestored();
        stability.prune();
        if (digest() != 0) rounds.extend(false);
    }

    // ---- time ----

    @Override
    public long nextDeadlineNanos() {
        if (!started) return 0;
        return Math.min(
                Math.min(context.timers.nextDeadlineNanos(), puller.nextDeadlineNanos()),
                Math.min(
                        reconciliation.nextDeadlineNanos(),
                        Math.min(watches.nextDeadlineNanos(), waits.nextDeadlineNanos())));
    }

    private void tick(ProtocolContext node) {
        for (Timer due; (due = context.timers.pollDue(context.nowNanos)) != null; ) {
            switch (due) {
                case EXCHANGE -> {
                    spreader.onRound();
                    exchange();
                    rounds.scheduleNext();
                }
                case HEARTBEAT -> {
                    if (store.logs.created() != checkedLogs) checkAllOrigins();
                    pulls.trim();
                    if (lwwDeletes.removeFromNodeState()) context.schedule(Timer.EXPIRE_NODE_STATE, context.nowNanos);
                    quotas.forgetOldRejections();
                    audits.onHeartbeat();
                    if (rounds.isIdle() && digest() != 0) exchange();
                    context.timers.set(Timer.HEARTBEAT, context.nowNanos + context.settings.heartbeatNanos());
                }
                case CROSS_ZONES -> zoneFallback.tick(origin -> puller.isPulling(origin) || reconciliation.isRunning());
                case AUDIT -> audits.onStep();
                case NEXT_SLICE -> audits.onNextSlice();
                case TRACK -> convergence.ask();
                case SWEEP -> stability.continueSweep();
                case COLLECT -> stability.check();
                case COMPACT -> counters.check();

                case CHECKPOINT -> checkpointer.check();
                case ASK_RIVAL -> history.askRival();
                case REQUEST_RETIRED -> {
                    if (rounds.randomPeer() instanceof Address peer) history.requestRetired(peer);
                }
                case EXPIRE_NODE_STATE -> {
                    if (lwwDeletes.removeFromNodeState()) context.schedule(due, context.nowNanos);
                }
                case SERVE, WATCH, ADMIT, EXPIRE, EXPIRE_VALUES, PURGE -> {} // every input looks at these
            }
        }
        reconciliation.tick(node::isReceivingFrom);
        puller.tick(node::isReceivingFrom);
        watches.tick();
    }

    private void exchange() {
        Address peer = rounds.randomPeer();
        if (peer == null) return;
        scuttlebutt.begin(peer);
        if (!limit.hasOverflowed()) return;
        reconciliation.start(peer);
        rounds.extend(false); // only a reconciliation ends an overflow, so the rounds must outlast its backoff
    }

    // ---- members ----

    // Refreshes the member list. A node without state skips this for peers that have none either, so that N idle nodes
    // do not keep N lists of N members.
    private void refreshMembers(Input<StateMessage, StateCommand> input, ProtocolContext node) {
        if (!started) {
            started = true;
            context.timers.set(
                    Timer.HEARTBEAT, context.nowNanos + context.random.nextLong(context.settings.heartbeatNanos()) + 1);
            majorityClock.onStart();
            store.logs.setMembers(context.members);
            store.visible.table.interner = node.interner();
            store.logs.interner = node.interner();
            context.members.interner = node.interner();
            updateMembers(MemberSnapshot.EMPTY, node.self());
            checkAllOrigins();
        }
        boolean needsFreshView = switch (input) {
            // With a stale list, a wait could complete with too few replicas, and a stream would miss followers.
            case Input.CommandReceived(long id, StateCommand command) -> true;
            case Input.MembershipChanged(MembershipEvent change) -> change instanceof MembershipEvent.SelfChanged;
            default -> false;
        };
        needsFreshView |= !waits.isEmpty() && context.view.size() < node.liveMembers(); // as when this node joins
        boolean needsNoMembers = switch (input) {
            case Input.Received(Address from, StateMessage message) ->
                message instanceof Summary summary && Arrays.equals(summary.hashes(), new int[1]);
            case Input.CommandReceived<StateMessage, StateCommand> command -> false;
            default -> !needsFreshView;
        };
        if (digest() == 0 && needsNoMembers) return;
        MemberSnapshot snapshot = needsFreshView ? node.freshSnapshot() : node.snapshot();
        if (!context.members.isCurrent(snapshot)) updateMembers(snapshot, node.self());
    }

    private void updateMembers(MemberSnapshot snapshot, Member self) {
        if (self.generation() > context.nodeStateOrigin.runId()) onNewGeneration(self.generation());
        List<Change> changed = context.members.update(snapshot, self);

        for (Change change : changed) {
            Member before = change.before();
            Member after = change.after();

            if (before != null && after != null && before.generation() == after.generation()) continue;
            if (before != null) onProcessEnded(before);
            if (after != null) store.collector.updateEnded(new Origin(after.name(), after.generation(), true));
        }
        rounds.onMembersChanged();
        counterWriter.onMembersChanged();
        limit.updateLowest();
        if (context.members.liveHash() != context.view.hash()) updateView();
        stability.prune();
    }

    private void updateView() {
        LiveView before = context.view;
        context.view = context.members.liveView(context.nodeStateOrigin.node());
        watches.onViewChanged(before);
        acked.onViewChanged(before);
        waits.onViewChanged();
        convergence.onViewChanged();
        counters.onViewChanged();
    }

    private void onProcessEnded(Member member) {
        dropUnlessAccepted(new Origin(member.name(), member.generation(), false));
        store.collector.updateEnded(new Origin(member.name(), member.generation(), true));
    }

    /** Checks all origins against the member list, which otherwise happens only for members that change. */
    private void checkAllOrigins() {
        checkedLogs = store.logs.created();
        for (Origin origin : store.origins()) {
            if (origin.shared()) store.collector.updateEnded(origin);
            else dropUnlessAccepted(origin);
        }
    }

    private void dropUnlessAccepted(Origin nodeState) {
        if (context.members.accepts(nodeState) || store.logs.get(nodeState) == null) return;
        changes.flush(nodeState);
        restartGrace.start(nodeState);
    }

    /**
     * Switches to a new generation, because an earlier process had a higher one, and rewrites this node's values under
     * the new origins.
     */
    private void onNewGeneration(long generation) {
        history.beforeNewGeneration();
        Origin before = context.nodeStateOrigin;
        List<Map.Entry<StateKey, Sibling>> localValues = new ArrayList<>();
        Namespaces.nodeStateOf(store, before.node()).forEach((key, entry) -> {
            if (entry.hasValue()) localValues.add(Map.entry(key, entry.latest()));
        });
        store.detach(before);
        context.nodeStateOrigin = new Origin(before.node(), generation, false);
        Origin oldSharedOrigin = context.sharedOrigin;
        context.sharedOrigin = new Origin(before.node(), generation, true);
        // A newcomer may have had the generation of an earlier process. Peers then ignore its versions, as after a
        // forgery.
        if (!hasJoinedOthers || refuter.hasGivenUp(oldSharedOrigin))
            store.renumber(oldSharedOrigin, context.sharedOrigin);
        else store.takeOver(oldSharedOrigin, context.sharedOrigin);
        for (KeyedEntry saved : store.renumberNodeState(context.nodeStateOrigin, localValues))
            store.replace(saved.key(), store.entryOf(saved.key()), saved.entry());
        waits.onNewOrigins();
        convergence.onNewOrigins();
        if (!localValues.isEmpty()) context.onLocalWrite(context.nodeStateOrigin);
        if (store.visibleVersion(context.sharedOrigin) > 0) context.onLocalWrite(context.sharedOrigin);
    }

    // ---- effects ----

    private void publish(StateEvent event) {
        if (event instanceof StateEvent.SetAside) effects.add(persistIndex++, new Effect.Publish<>(event));
        else effects.add(new Effect.Publish<>(event));
    }

    private void complete(long id, Object result) {
        effects.add(new Effect.Complete<>(id, result));
    }

    private void reject(long id, RejectionReason reason, String message) {
        effects.add(new Effect.Reject<>(id, reason, message));
    }

    // ---- accessors, valid between inputs ----

    /** Returns the settings. Thread-safe. */
    public StateSettings settings() {
        return context.settings;
    }

    /**
     * Returns how many {@linkplain StateCommand.Update#queuedBytes bytes} of updates this replica has room for in a key's collection. Within that,
     * a caller may acknowledge them before it submits them as a {@link StateCommand.AcceptedBatch}. Thread-safe.
     */
    public long writeCredit(StateKey key) {
        return writes.credit(key);
    }

    /** Returns for how long members can have been apart at this time, and still merge. Thread-safe. */
    public long maxSeparationMillis(long epochMillis) {
        Horizon horizon = store.checkpoints.horizon();
        long millis = context.settings.maxSeparationNanos() / 1_000_000;
        return horizon.hasForgotten() ? Math.clamp(epochMillis - horizon.wallMillis(), 0, millis) : millis;
    }

    /** Returns whether this installation has forgotten any of its history, and so perhaps a delete. Thread-safe. */
    public boolean hasForgotten() {
        return store.checkpoints.horizon().hasForgotten();
    }

    /** Returns whether {@link #maxSeparationMillis} is less than the setting for lack of memory. Thread-safe. */
    public boolean isHistoryShortened(long epochMillis) {
        return checkpointer.isShortOfMemory()
                && maxSeparationMillis(epochMillis) < context.settings.maxSeparationNanos() / 1_000_000;
    }

    /** Returns the usage and the quotas. Thread-safe. */
    public Quotas quotas() {
        return quotas;
    }

    boolean isPulling(long origin) {
        return puller.isPulling(origin);
    }

    /** Returns this node's store. */
    public StateStore store() {
        return store;
    }

    /**
     * Returns one hash per bucket of origins, equal on nodes with the same updates of those origins.
     *
     * @param buckets a power of two up to 256
     */
    public int[] bucketHashes(int buckets) {
        return store.logs.bucketHashes(buckets);
    }

    /** Returns how many of the known members, live or failed, must be live for this node not to be in a minority partition. */
    public int minLiveMembers(int known, long nowNanos) {
        return context.members.nextMinLive(known, nowNanos);
    }

    /** Returns the number of origins that have updates. */
    public int activeOrigins() {
        return store.logs.activeCount();
    }

    /** Returns the complete versions in the buckets whose {@link #bucketHashes} differ from these. */
    public List<SequenceRange> rangesThatDiffer(int[] remote) {
        int[] local = bucketHashes(remote.length);
        if (Arrays.equals(local, remote)) return List.of();
        return rangesOf(log -> {
            int bucket = OriginLogRegistry.bucket(log, local.length);
            return local[bucket] != remote[bucket];
        });
    }

    /**
     * Each range is one complete version, a {@link PartialRange}, or a checkpoint, which ends at 0. The node
     * state of failed members is left out, because a newcomer that does not list one of them can never take it.
     */
    @Override
    public List<SequenceRange> syncRanges() {
        List<SequenceRange> ranges = rangesOf(log -> !context.members.isOfFailedMember(log.origin));
        for (OriginLog log : store.logs.all())
            if (log.origin.shared() && log.outOfOrderHash() != 0) ranges.add(PartialRange.of(log));
        for (long head : store.checkpoints.heads()) ranges.add(new SequenceRange(head, 0, 0));
        return ranges;
    }

    private List<SequenceRange> rangesOf(Predicate<OriginLog> selected) {
        List<SequenceRange> ranges = new ArrayList<>();
        for (OriginLog log : store.logs.all())
            if (selected.test(log) && log.complete > 0 && !log.isArchived())
                ranges.add(new SequenceRange(log.origin.hash(), log.complete, log.complete));
        return ranges;
    }

    @Override
    public boolean contains(SequenceRange range) {
        if (store.checkpoints.hasPassed(range.source())) return true;

        OriginLog log = store.logs.get(range.source());
        return log != null && PartialRange.isContainedIn(log, range);
    }

    @Override
    public SequenceRange renew(SequenceRange awaited, SequenceRange latest) {
        return PartialRange.renew(awaited, latest);
    }

    /** Returns whether this node will not fetch a peer's range: it is the node state of no member. */
    public boolean ignores(SequenceRange range) {
        return rounds.isIgnored(range.source());
    }

    /** Returns whether there is nothing to wait for of a peer's range. */
    public boolean isSettled(SequenceRange range) {
        return contains(range) || ignores(range);
    }

    /** Node state is not drained, since it is deleted when its node leaves. */
    @Override
    public boolean isWrite(Object command) {
        return command instanceof StateCommand.Update update && update.isShared()
                || command instanceof StateCommand.Batch batch
                        && batch.updates().stream().anyMatch(this::isWrite);
    }

    @Override
    public boolean hasQueuedWrites() {
        return writes.hasSharedWrites();
    }

    @Override
    public List<SequenceRange> rangesToDrain(LongPredicate adopted) {
        List<SequenceRange> ranges = new ArrayList<>();
        for (OriginLog log : store.logs.all()) {
            if (!log.origin.equals(context.sharedOrigin) && !adopted.test(log.origin.hash())) continue;

            if (log.complete > 0) ranges.add(new SequenceRange(log.origin.hash(), 1, log.complete));
        }
        return ranges;
    }

    @Override
    public long heldUpTo(SequenceRange range) {
        OriginLog log = store.logs.get(range.source());
        return log == null ? 0 : log.complete;
    }

    @Override
    public String describe(SequenceRange range) {
        OriginLog log = store.logs.get(range.source());
        return WRITES + (log == null ? "" : store.describeKeysAfter(log, range.first() - 1));
    }

    @Override
    public @Nullable String describeUnstored(SequenceRange range) {
        OriginLog log = store.logs.get(range.source());
        if (log == null || store.storedNamespaces.isEmpty()) return describe(range);
        String keys = store.describeUnstoredKeysAfter(log, range.first() - 1);
        return keys == null ? null : WRITES + keys;
    }

    @Override
    public int digest(long nowNanos) {
        return digest();
    }

    /** Returns a digest that is equal on nodes with the same updates; 0 for none. */
    int digest() {
        return OriginLogRegistry.fold(
                store.logs.hash() + store.checkpoints.horizon().id());
    }

    /** Returns the origin of this node's node state. */
    public Origin nodeStateOrigin() {
        return context.nodeStateOrigin;
    }

    /** Returns the origin of this node's writes to shared entries. */
    public Origin sharedOrigin() {
        return context.sharedOrigin;
    }

    /** Returns how many members are known to have this node's writes. */
    public Convergence convergence() {
        return convergence.convergence();
    }

    /** Returns the bytes of all messages sent so far. */
    public long sentBytes() {
        return outbox.sentBytes();
    }
}
