package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.Convergence;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.internal.Timers;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.Drainable;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.protocol.MemberSnapshot.Change;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.state.Snapshot.Saved;
import dev.grapevine.state.StateMessage.Checkpoint;
import dev.grapevine.state.StateMessage.CheckpointAck;
import dev.grapevine.state.StateMessage.Comparison;
import dev.grapevine.state.StateMessage.Delta;
import dev.grapevine.state.StateMessage.Digests;
import dev.grapevine.state.StateMessage.Encoded;
import dev.grapevine.state.StateMessage.Entries;
import dev.grapevine.state.StateMessage.Fetch;
import dev.grapevine.state.StateMessage.Finished;
import dev.grapevine.state.StateMessage.Locate;
import dev.grapevine.state.StateMessage.Located;
import dev.grapevine.state.StateMessage.Offer;
import dev.grapevine.state.StateMessage.Pull;
import dev.grapevine.state.StateMessage.PullEntries;
import dev.grapevine.state.StateMessage.Request;
import dev.grapevine.state.StateMessage.Summary;
import dev.grapevine.state.StateMessage.Transfer;
import dev.grapevine.state.StateMessage.Watch;
import dev.grapevine.state.reconcile.ReconcileMessage;
import dev.grapevine.transfer.TransferMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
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
 * DeltaPuller} pulls it. {@link LargeValueFetcher} transfers large values. {@link
 * FullReconciliation} takes over when versions cannot show what is missing. {@link StabilityTracker} learns which
 * members have an update.
 */
public final class StateReplica implements Protocol<StateMessage, StateCommand>, Drainable {
    enum Timer {
        EXCHANGE,
        HEARTBEAT,
        SERVE,
        ADMIT,
        GOSSIP,
        WAIT_TIMEOUT,
        COLLECT,
        COMPACT,
        FOLD,
        SEARCH,
        EXPIRE_LWW_TOMBSTONES,
        EXPIRE_VALUES,
        EXPIRE
    }

    private static final long MAX_REFUTED_VERSION = 1L << 56; // leaves ample room below MAX_VERSION
    private static final long MAX_REFUTE_BACKOFF_NANOS = 60_000_000_000L;
    private static final int REPAIR_ROUNDS = 3;

    final StateSettings settings;
    final RandomGenerator random;
    final StateStore store;
    final Timers<Timer> timers = new Timers<>();
    final ByteBudget budget; // everything is charged to it, but only bulk transfers wait for it
    final ByteBudget gossipBudget;
    final DeltaPuller puller = new DeltaPuller(this);
    final PullResponder pulls = new PullResponder(this);
    final Followers followers = new Followers(this);
    final LargeValueWindow largeValueWindow = new LargeValueWindow(this);
    private final CheckpointResponder checkpoints = new CheckpointResponder(this);
    final WriteSpreader spreader;
    final HybridClock clock = new HybridClock();
    final Scuttlebutt scuttlebutt;
    final DeltaExchange deltas;
    final FullReconciliation reconciliation;
    final CounterCompactor counters;
    private final LargeValueFetcher largeValues;
    private final WriteQueue writes;
    private final StabilityTracker stability;
    private final ChangePublisher changes;
    private final LwwTombstones lwwTombstones;
    private final RestartGrace restartGrace;
    private final Expiry expiry;
    private @Nullable StateLoader loader; // until the last batch has arrived
    private @Nullable StatePersister persister;

    Origin nodeStateOrigin;
    Origin sharedOrigin;
    final ReplicaMembers members = new ReplicaMembers();

    boolean isJoining; // this node has not reached the cluster yet
    boolean isColdStart; // it has stopped waiting for that
    long nowNanos;
    int datagramBytes;
    private List<Effect<StateMessage>> effects = new ArrayList<>();
    private boolean started;
    private final Set<Origin> written = new LinkedHashSet<>(); // by the current input
    // A log that is known only from other origins' entries has never advanced, so changedNanos says nothing about it.
    private final Map<OriginLog, Long> stuckSinceNanos = new LinkedHashMap<>();
    private long exchangeUntilNanos;
    private long refutedNanos = Long.MIN_VALUE / 2; // when this node last refuted a forged version
    private long refuteBackoffNanos;
    private long sentBytes;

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
        this(name, generation, settings, random, new StateStore(TombstoneCollector.SPARE_ORIGINS, hashSecret));
    }

    /** Creates a replica that takes ownership of {@code store}, the state of an earlier process of this node. */
    StateReplica(String name, long generation, StateSettings settings, RandomGenerator random, StateStore store) {
        this.store = store;
        this.settings = settings;
        this.random = random;
        nodeStateOrigin = new Origin(name, generation, false);
        sharedOrigin = new Origin(name, generation, true);
        budget = new ByteBudget(settings.bytesPerSecond(), settings.intervalNanos());
        gossipBudget = new ByteBudget(settings.gossipBytesPerSecond(), settings.intervalNanos());
        spreader = new WriteSpreader(this);
        scuttlebutt = new Scuttlebutt(this);
        deltas = new DeltaExchange(this);
        stability = new StabilityTracker(this);
        counters = new CounterCompactor(this, stability);
        largeValues = new LargeValueFetcher(this);
        writes = new WriteQueue(this);
        changes = new ChangePublisher(this);
        reconciliation = new FullReconciliation(this);
        lwwTombstones = new LwwTombstones(this);
        restartGrace = new RestartGrace(this);
        expiry = new Expiry(this);
        store.listener = this::onReplaced;
    }

    /** Publishes {@link StateEvent.Persist} events from now on. */
    public void enablePersistence() {
        persister = new StatePersister(store, nodeStateOrigin.node());
    }

    /**
     * Returns a snapshot that is equivalent to all {@link StateEvent.Persist} events so far, for log compaction. Another
     * thread may consume it.
     */
    public Stream<StorageRecord> persistentRecords() {
        return persister == null ? Stream.empty() : persister.snapshot();
    }

    private void onReplaced(StateKey key, Entry before, Entry after) {
        reconciliation.onReplaced(key, before);
        lwwTombstones.onReplaced(key, after);
        if (persister != null) persister.onReplaced(key, before, after);
    }

    // ---- inputs ----

    /** Refreshes the members, handles the input and due timers, and then publishes all changes. */
    @Override
    public void handle(
            Input<StateMessage, StateCommand> input, ProtocolContext context, List<Effect<StateMessage>> effects) {
        this.effects = effects;
        nowNanos = context.nowNanos();
        datagramBytes = context.maxDatagramBytes();
        clock.wallClock(context.epochMillis());
        store.visible.deadlines.setTime(clock.wallMillis(), nowNanos);
        isJoining = context.isJoining();
        isColdStart = isJoining && context.isColdStart();
        if (input instanceof Input.ClockJumped(long nanos) && nanos > 0) members.onResume(nanos, nowNanos);
        if (input instanceof Input.MembershipChanged(MembershipEvent.Paused paused))
            members.onResume(paused.pauseNanos(), nowNanos);
        members.onLiveCount(context.liveMembers(), isGracefulLeave(input), nowNanos);
        int first = effects.size();
        refreshMembers(input, context);
        switch (input) {
            case Input.Received(Address from, StateMessage message) -> {
                onMessage(from, message);
                largeValues.fetch(from);
            }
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
                largeValues.onSendFailed(peer);
            }
            default -> {}
        }
        writes.admit();
        tick();
        if (store.repeatDeletes(sharedOrigin)) onLocalWrite(sharedOrigin);
        if (!written.isEmpty()) spreadWrites();
        serve();
        changes.publish();
        StateEvent persist = persister == null ? null : persister.pollChanges();
        if (persist != null) effects.add(first, new Effect.Publish<>(persist)); // before any command completes
    }

    private void spreadWrites() {
        for (Origin origin : written) {
            OriginLog log = store.logs.get(origin);
            if (log == null) continue;
            scuttlebutt.onAdvanced(log);
            stability.onLocalWrite(origin);
        }
        written.clear();
        continueExchanges(spreader.spread());
    }

    /** Continues the bulk transfers. */
    private void serve() {
        checkpoints.serve();
        pulls.serve();
        reconciliation.respond();
        largeValues.upload();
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
            case StateCommand.AwaitReplication(
                    StateKey key,
                    long runId,
                    long version,
                    int replicas,
                    long timeoutNanos) -> {
                Origin origin =
                        key.isShared() ? Origin.writer(runId) : new Origin(nodeStateOrigin.node(), runId, false);
                stability.addWait(id, new LocalWrite(key, origin, version), replicas, timeoutNanos);
            }
            case StateCommand.TrackConvergence() -> {
                stability.trackConvergence();
                complete(id, true);
            }
            case StateCommand.Restore restore -> {
                restore(restore);
                complete(id, true);
            }
        }
    }

    private void onMessage(Address from, StateMessage message) {
        switch (message) {
            case Summary summary -> scuttlebutt.onMessage(from, summary);
            case Offer offer -> puller.onOffer(from, offer);
            case Pull pull -> {
                followers.onPull(from, pull);
                pulls.onPull(from, pull);
            }
            case Checkpoint checkpoint -> checkpoints.onCheckpoint(from, checkpoint);
            case CheckpointAck ack -> largeValueWindow.onAck(from, ack);
            case Digests digests -> scuttlebutt.onMessage(from, digests);
            case Request request -> scuttlebutt.onMessage(from, request);
            case Delta delta -> deltas.onDelta(from, delta);
            case Watch watch -> stability.onMessage(from, watch);
            case Comparison(ReconcileMessage compare) -> reconciliation.onMessage(from, compare);
            case Fetch fetch -> reconciliation.onMessage(from, fetch);
            case PullEntries pull -> reconciliation.onMessage(from, pull);
            case Entries entries -> reconciliation.onMessage(from, entries);
            case Finished finished -> reconciliation.onMessage(from, finished);
            case Transfer(TransferMessage transfer) -> largeValues.onMessage(from, transfer);
            case Locate locate -> largeValues.onMessage(from, locate);
            case Located located -> largeValues.onMessage(from, located);
            case Encoded encoded -> throw new IllegalArgumentException("message was not decoded");
        }
    }

    private void restore(StateCommand.Restore batch) {
        if (!store.visible.table.isEmpty())
            throw new CommandRejectedException(
                    RejectionReason.CONFLICT, "state can only be restored into an empty store");
        StateLoader activeLoader = loader == null ? new StateLoader(nodeStateOrigin.node()) : loader;
        loader = batch.more() ? activeLoader : null;
        activeLoader.add(batch.items(), batch.intact());
        if (batch.more()) return;
        // All of it is already persisted.
        store.listener = (key, before, after) -> lwwTombstones.onReplaced(key, after);
        activeLoader.fill(store, nodeStateOrigin);
        store.listener = this::onReplaced;
        if (persister != null) persister.onRestored(activeLoader);
        expiry.onRestored();
        store.logs.archiveRetired(nowNanos, 0); // the process may not run long enough to do it later
        stability.collectUpTo(VersionVector.EMPTY);
        if (digest() != 0) onRemoteUpdate();
        if (!store.pending.isEmpty()) largeValues.scheduleSearch(1);
    }

    // ---- time ----

    @Override
    public long nextDeadlineNanos() {
        if (!started) return 0;
        return Math.min(
                Math.min(timers.nextDeadlineNanos(), puller.nextDeadlineNanos()),
                Math.min(reconciliation.nextDeadlineNanos(), largeValues.nextDeadlineNanos()));
    }

    private void tick() {
        for (Timer due; (due = timers.pollDue(nowNanos)) != null; ) {
            switch (due) {
                case EXCHANGE -> {
                    exchange();
                    if (nowNanos < exchangeUntilNanos) timers.set(Timer.EXCHANGE, nowNanos + settings.intervalNanos());
                }
                case HEARTBEAT -> {
                    checkAllOrigins();
                    store.logs.archiveRetired(nowNanos);
                    reconcileIfStuck();
                    if (!timers.isSet(Timer.EXCHANGE) && digest() != 0) exchange();
                    timers.set(Timer.HEARTBEAT, nowNanos + settings.heartbeatNanos());
                }
                case GOSSIP -> stability.gossip();
                case WAIT_TIMEOUT -> stability.expireWaits();
                case COLLECT -> stability.collectGarbage();
                case COMPACT -> counters.check();
                case FOLD -> counters.onAgreed();
                case SEARCH -> largeValues.search();
                case EXPIRE_LWW_TOMBSTONES -> lwwTombstones.expire();
                case SERVE, ADMIT, EXPIRE, EXPIRE_VALUES -> {} // every input looks at these
            }
        }
        reconciliation.tick();
        puller.tick();
        largeValues.tick();
        restartGrace.tick();
        expiry.tick();
    }

    private void exchange() {
        Address peer = randomPeer();
        if (peer != null) scuttlebutt.begin(peer);
    }

    /**
     * Keeps gossiping for about as many rounds as an update needs to reach all members, plus a margin. After a {@code
     * broadcast} a few repair rounds are enough; the digests in probes catch the rest.
     */
    void continueExchanges(boolean broadcast) {
        int rounds = broadcast
                ? REPAIR_ROUNDS
                : 36 - Integer.numberOfLeadingZeros(members.livePeers().size() + 1);
        exchangeUntilNanos = Math.max(exchangeUntilNanos, nowNanos + rounds * settings.intervalNanos());
        if (!timers.isSet(Timer.EXCHANGE))
            timers.set(Timer.EXCHANGE, nowNanos + 1 + random.nextLong(settings.intervalNanos()) / 2);
    }

    // Starts a full reconciliation if the rest of a truncated delta does not arrive, for example because its sender
    // died. If no member has the rest, it is lost.
    private void reconcileIfStuck() {
        List<OriginLog> stuck =
                store.logs.all().stream().filter(deltas::isStuck).toList();
        stuckSinceNanos.keySet().retainAll(new HashSet<>(stuck));
        for (OriginLog log : stuck) stuckSinceNanos.putIfAbsent(log, nowNanos);
        for (OriginLog log : stuck) {
            long sinceNanos = Math.max(log.changedNanos, stuckSinceNanos.getOrDefault(log, nowNanos));
            if (log.ended && lwwTombstones.isGraceOver(sinceNanos)) {
                log.markComplete(Math.max(log.lastVersion(), log.requiredVersion));
                store.logs.onLogChanged(log);
                onRemoteUpdate();
                continue;
            }
            Address peer = randomPeer();
            if (peer != null) reconciliation.startIfIdle(peer);
            return;
        }
    }

    void setIfUnset(Timer timer, long deadlineNanos) {
        if (!timers.isSet(timer)) timers.set(timer, deadlineNanos);
    }

    /** Makes sure that bulk transfers are looked at again by this time. */
    void scheduleServe(long atNanos) {
        long dueNanos = Math.max(nowNanos + 1, atNanos);
        if (dueNanos < timers.deadlineNanos(Timer.SERVE)) timers.set(Timer.SERVE, dueNanos);
    }

    /** Returns whether more than half of the gossip budget is left. */
    boolean hasSpareGossipBytes() {
        return 2 * gossipBudget.available(nowNanos) > gossipBudget.capacity();
    }

    /** Returns whether the bandwidth limit leaves room for more than pulls. */
    boolean hasBulkBytes() {
        return !pulls.awaitsBudget() && budget.available(nowNanos) > 0;
    }

    /**
     * Returns whether chunks or a reconciliation's entries may be sent now; under a bandwidth limit they take turns with
     * pulls. If not, makes sure that they are looked at again.
     */
    boolean takeBulkTurn() {
        if (budget.available(nowNanos) > 0) return pulls.yieldTurn();
        scheduleServe(budget.availableAtNanos(1));
        return false;
    }

    boolean isLocalOrigin(long origin) {
        return origin == sharedOrigin.hash() || origin == nodeStateOrigin.hash();
    }

    /** Returns whether this node writes or follows a stream of this origin; see {@link WriteSpreader}. */
    boolean hasStream(long origin) {
        return spreader.isStreaming(origin) || puller.isFollowing(origin);
    }

    // ---- members ----

    // Refreshes the member list. A node without state skips this for peers that have none either, so that N idle nodes
    // do not keep N lists of N members.
    private void refreshMembers(Input<StateMessage, StateCommand> input, ProtocolContext context) {
        if (!started) {
            started = true;
            timers.set(Timer.HEARTBEAT, nowNanos + random.nextLong(settings.heartbeatNanos()) + 1);
            store.logs.setEndedTest(origin -> origin.shared() && members.hasEnded(origin));
            updateMembers(MemberSnapshot.EMPTY, context.self());
            checkAllOrigins();
        }
        boolean needsFreshView = switch (input) {
            // With a stale list, the wait could complete with too few replicas.
            case Input.CommandReceived(long id, StateCommand command) ->
                command instanceof StateCommand.AwaitReplication;
            case Input.MembershipChanged(MembershipEvent change) -> change instanceof MembershipEvent.SelfChanged;
            default -> false;
        };
        boolean needsNoMembers = switch (input) {
            case Input.Received(Address from, StateMessage message) ->
                message instanceof Summary summary && Arrays.equals(summary.hashes(), new int[1]);
            case Input.CommandReceived<StateMessage, StateCommand> command -> false;
            default -> !needsFreshView;
        };
        if (digest() == 0 && needsNoMembers) return;
        MemberSnapshot snapshot = needsFreshView ? context.freshSnapshot() : context.snapshot();
        if (!members.isCurrent(snapshot)) updateMembers(snapshot, context.self());
    }

    private void updateMembers(MemberSnapshot snapshot, Member self) {
        if (self.generation() > nodeStateOrigin.runId()) onNewGeneration(self.generation());
        List<Change> changed = members.update(snapshot, self);
        List<Address> arrivals = new ArrayList<>();
        for (Change change : changed) {
            Member before = change.before();
            Member after = change.after();
            if (after != null && change.isArrival() && !after.name().equals(self.name())) arrivals.add(after.address());
            if (before != null && change.isDeparture()) expiry.onDeparture(before);
            if (before != null && after != null && before.generation() == after.generation()) continue;
            if (before != null) onProcessEnded(before);
            if (after != null) store.collector.updateEnded(new Origin(after.name(), after.generation(), true));
        }
        if (!arrivals.isEmpty()) largeValues.onArrivals(arrivals);
        scuttlebutt.onMembersChanged();
        lwwTombstones.onMembersChanged();
        stability.onMembersChanged(changed.stream().anyMatch(Change::isArrival));
        stability.collectUpTo(VersionVector.EMPTY);
    }

    private void onProcessEnded(Member member) {
        dropUnlessAccepted(new Origin(member.name(), member.generation(), false));
        store.collector.updateEnded(new Origin(member.name(), member.generation(), true));
    }

    /** Checks all origins against the member list, which otherwise happens only for members that change. */
    private void checkAllOrigins() {
        for (Origin origin : store.origins()) {
            if (origin.shared()) store.collector.updateEnded(origin);
            else dropUnlessAccepted(origin);
        }
    }

    private void dropUnlessAccepted(Origin nodeState) {
        if (members.accepts(nodeState) || store.logs.get(nodeState) == null) return;
        changes.flush(nodeState);
        restartGrace.start(nodeState);
    }

    /**
     * Switches to a new generation, because an earlier process had a higher one, and rewrites this node's values under
     * the new origins.
     */
    private void onNewGeneration(long generation) {
        Origin before = nodeStateOrigin;
        List<Map.Entry<StateKey, Sibling>> localValues = new ArrayList<>();
        Namespaces.nodeStateOf(store, before.node()).forEach((key, entry) -> {
            if (entry.hasValue()) localValues.add(Map.entry(key, entry.latest()));
        });
        store.detach(before);
        nodeStateOrigin = new Origin(before.node(), generation, false);
        Origin oldSharedOrigin = sharedOrigin;
        sharedOrigin = new Origin(before.node(), generation, true);
        store.renumber(oldSharedOrigin, sharedOrigin);
        for (Saved saved : store.renumberNodeState(nodeStateOrigin, localValues))
            store.replace(saved.key(), store.getMerged(saved.key()), saved.merged());
        stability.onNewOrigins(before);
        if (!localValues.isEmpty()) onLocalWrite(nodeStateOrigin);
        if (store.visibleVersion(sharedOrigin) > 0) onLocalWrite(sharedOrigin);
    }

    /**
     * Returns whether a peer claims versions that this node never wrote. If so, renumbers this node's values above
     * them, or all nodes would ignore its next writes. Repeated claims are handled with backoff.
     */
    boolean refuteIfForged(long origin, long version) {
        Origin localOrigin = origin == nodeStateOrigin.hash() ? nodeStateOrigin : sharedOrigin;
        if (origin != localOrigin.hash()) return false;
        OriginLog log = store.logs.get(localOrigin);
        if (version <= (log == null ? 0 : log.maxVersion)) return false;
        if (nowNanos - refutedNanos < refuteBackoffNanos) return true;
        boolean repeated = nowNanos - refutedNanos < 8 * Math.max(refuteBackoffNanos, settings.intervalNanos());
        refuteBackoffNanos =
                repeated ? Math.min(MAX_REFUTE_BACKOFF_NANOS, 2 * refuteBackoffNanos + settings.intervalNanos()) : 0;
        refutedNanos = nowNanos;
        if (version > MAX_REFUTED_VERSION) {
            effects.add(new Effect.NewGeneration<>()); // too few versions are left above it
        } else {
            store.renumber(localOrigin, version);
            onLocalWrite(localOrigin);
        }
        return true;
    }

    @Nullable
    Address randomPeer() {
        List<Address> others = members.livePeers();
        return others.isEmpty() ? null : others.get(random.nextInt(others.size()));
    }

    // ---- effects ----

    /** Sends a message with best effort. */
    void send(Address to, StateMessage message) {
        send(to, message, false);
    }

    /** Sends a message as gossip; {@code isReliable} if it must not be lost or reordered. */
    void send(Address to, StateMessage message, boolean isReliable) {
        Encoded encoded = Encoded.of(message);
        chargeGossip(encoded.bytes().length);
        effects.add(new Effect.Send<>(to, encoded, isReliable));
    }

    /** Sends a part of a transfer whose pace the receiver sets. It does not count as gossip. */
    void sendBulk(Address to, StateMessage message, boolean isReliable) {
        Encoded encoded = Encoded.of(message);
        charge(encoded.bytes().length);
        effects.add(new Effect.Send<>(to, encoded, isReliable));
    }

    void chargeGossip(int bytes) {
        gossipBudget.available(nowNanos); // refills it first
        gossipBudget.spend(bytes);
        charge(bytes);
    }

    private void charge(int bytes) {
        budget.available(nowNanos);
        budget.spend(bytes);
        sentBytes += bytes;
    }

    /** Sends a small message to all members. */
    void broadcast(Encoded message) {
        chargeGossip(message.bytes().length);
        effects.add(new Effect.Broadcast<>(message));
    }

    void publish(StateEvent event) {
        effects.add(new Effect.Publish<>(event));
    }

    void complete(long id, Object result) {
        effects.add(new Effect.Complete<>(id, result));
    }

    void reject(long id, RejectionReason reason, String message) {
        effects.add(new Effect.Reject<>(id, reason, message));
    }

    /** Records a local write. All that one input causes are spread together. */
    void onLocalWrite(Origin origin) {
        written.add(origin);
    }

    /** Records that remote updates were applied. */
    void onRemoteUpdate() {
        onRemoteUpdate(false);
    }

    /** Records that remote updates were applied; {@code broadcast} if all members got the same message. */
    void onRemoteUpdate(boolean broadcast) {
        continueExchanges(broadcast);
        stability.onAdvanced();
    }

    // ---- accessors, valid between inputs ----

    /** Returns the settings. Thread-safe. */
    public StateSettings settings() {
        return settings;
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

    /** Returns the number of origins that have updates. */
    public int activeOrigins() {
        return store.logs.activeCount();
    }

    /** Returns the {@link #syncRanges} in the buckets whose {@link #bucketHashes} differ from these. */
    public List<SequenceRange> rangesThatDiffer(int[] remote) {
        int[] local = bucketHashes(remote.length);
        if (Arrays.equals(local, remote)) return List.of();
        return rangesOf(log -> {
            int bucket = OriginLogRegistry.bucket(log, local.length);
            return local[bucket] != remote[bucket];
        });
    }

    /** Each range ends at a complete version. It starts at the version up to which this node has all bytes. */
    @Override
    public List<SequenceRange> syncRanges() {
        return rangesOf(log -> true);
    }

    private List<SequenceRange> rangesOf(Predicate<OriginLog> selected) {
        List<SequenceRange> ranges = new ArrayList<>();
        for (OriginLog log : store.logs.all())
            if (selected.test(log) && log.complete > 0 && !log.isRetired())
                ranges.add(new SequenceRange(log.origin.hash(), store.lostValues.versionWithBytes(log), log.complete));
        return ranges;
    }

    @Override
    public boolean contains(SequenceRange range) {
        OriginLog log = store.logs.get(range.source());
        return log != null && store.lostValues.hasReached(log, range.last(), range.first());
    }

    /** Returns whether this node will not fetch a peer's range: it has archived the origin, or that is no member's. */
    public boolean ignores(SequenceRange range) {
        return store.logs.isArchived(range.source(), range.last()) || scuttlebutt.isIgnored(range.source());
    }

    /** Returns whether some update waits for the bytes of a large value that is not known to be lost. */
    public boolean awaitsValues() {
        for (StateKey key : store.pending.keySet()) if (!store.lostValues.hasGivenWay(key)) return true;
        return false;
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
            if (!log.origin.equals(sharedOrigin) && !adopted.test(log.origin.hash())) continue;
            // Not the visible version, which stops at a key that waits for another writer's large value.
            long version = store.lostValues.versionWithBytes(log);
            if (version > 0) ranges.add(new SequenceRange(log.origin.hash(), 1, version));
        }
        return ranges;
    }

    @Override
    public long heldUpTo(SequenceRange range) {
        OriginLog log = store.logs.get(range.source());
        return log == null ? 0 : store.lostValues.acknowledgedVersion(log);
    }

    @Override
    public String describe(SequenceRange range) {
        OriginLog log = store.logs.get(range.source());
        return "writes to replicated state: " + (log == null ? "" : store.describeKeysAfter(log, range.first() - 1));
    }

    @Override
    public int digest(long nowNanos) {
        return digest();
    }

    /** Returns a digest that is equal on nodes with the same updates; 0 for none. */
    int digest() {
        return Scuttlebutt.fold(store.logs.hash());
    }

    /** Returns a hash of the visible values; 0 while nodes with the same updates may still show different ones. */
    int contentDigest() {
        boolean isSettled = !timers.isSet(Timer.EXCHANGE) && store.isSettled();
        return isSettled ? Scuttlebutt.fold(store.contentHash()) | 1 : 0;
    }

    /** Returns the origin of this node's node state. */
    public Origin nodeStateOrigin() {
        return nodeStateOrigin;
    }

    /** Returns the origin of this node's writes to shared entries. */
    public Origin sharedOrigin() {
        return sharedOrigin;
    }

    /** Returns how many members are known to have this node's writes. */
    public Convergence convergence() {
        return stability.convergence();
    }

    /** Returns the bytes of all messages sent so far. */
    public long sentBytes() {
        return sentBytes;
    }
}
