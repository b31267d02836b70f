package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.Convergence;
import dev.grapevine.core.Timers;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.state.Snapshot.Saved;
import dev.grapevine.state.StateMessage.Comparison;
import dev.grapevine.state.StateMessage.Delta;
import dev.grapevine.state.StateMessage.Digests;
import dev.grapevine.state.StateMessage.Encoded;
import dev.grapevine.state.StateMessage.Entries;
import dev.grapevine.state.StateMessage.Fetch;
import dev.grapevine.state.StateMessage.Finished;
import dev.grapevine.state.StateMessage.Rate;
import dev.grapevine.state.StateMessage.Request;
import dev.grapevine.state.StateMessage.Summary;
import dev.grapevine.state.StateMessage.Transfer;
import dev.grapevine.state.StateMessage.Watch;
import dev.grapevine.state.reconcile.ReconcileMessage;
import dev.grapevine.transfer.TransferMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Replicates the state of one node. It exchanges updates with peers by scuttlebutt reconciliation, with digests only of
 * what differs, within a byte budget.
 *
 * <p>{@link StateStore} keeps the entries. {@link Writes} makes local writes. {@link Scuttlebutt} finds what two nodes
 * lack, and {@link Deltas} sends it. {@link LargeValues} fetches large values. {@link Repairs} compares all entries if
 * versions cannot show what is missing. {@link Watches} learns which members have an update.
 */
public final class StateReplica implements Protocol<StateMessage, StateCommand> {
    enum Timer {
        EXCHANGE,
        HEARTBEAT,
        SERVE,
        ADMIT,
        GOSSIP,
        COLLECT,
        SEARCH,
        RETIRE,
        BURY
    }

    private static final long MAX_OUTRUN = 1L << 56; // leaves as many numbers again
    private static final long MAX_REST_NANOS = 60_000_000_000L;
    private static final int REPAIR_ROUNDS = 3;

    final StateSettings settings;
    final RandomGenerator random;
    final StateStore store;
    final Timers<Timer> timers = new Timers<>();
    final ByteBudget budget;
    final FlowControl flow;
    final HybridClock clock = new HybridClock();
    final Scuttlebutt scuttlebutt;
    final Deltas deltas;
    final Repairs repairs;
    private final LargeValues values;
    private final Writes writes;
    private final Watches watches;
    private final Changes changes;
    private final Removals removals;
    private final EarlierLives earlierLives;
    private @Nullable Restoring restoring; // until the last piece is here
    private @Nullable Keeping keeping;

    Origin facts;
    Origin shared;
    final Members members = new Members();

    boolean isSeeking; // this node has yet to meet the cluster
    long nowNanos;
    int datagramBytes;
    private List<Effect<StateMessage>> effects = new ArrayList<>();
    private boolean started;
    private boolean hasWritten; // during this input
    private long exchangeUntilNanos;
    private long outrunNanos = Long.MIN_VALUE / 2; // when this node last answered a false claim
    private long restNanos;
    private long sentBytes;

    /**
     * @param name of this node
     * @param generation of its process
     * @param random for this node alone
     */
    public StateReplica(String name, long generation, StateSettings settings, RandomGenerator random) {
        this(name, generation, settings, random, new StateStore());
    }

    /** @param store the state of an earlier process of this node; this replica owns it from now on */
    StateReplica(String name, long generation, StateSettings settings, RandomGenerator random, StateStore store) {
        this.store = store;
        this.settings = settings;
        this.random = random;
        facts = new Origin(name, generation, false);
        shared = new Origin(name, generation, true);
        budget = new ByteBudget(settings.bytesPerSecond(), settings.intervalNanos());
        flow = new FlowControl(settings.updatesPerSecond(), settings.intervalNanos());
        scuttlebutt = new Scuttlebutt(this);
        deltas = new Deltas(this);
        watches = new Watches(this);
        values = new LargeValues(this);
        writes = new Writes(this);
        changes = new Changes(this);
        repairs = new Repairs(this);
        removals = new Removals(this);
        earlierLives = new EarlierLives(this);
        store.watcher = this::replaced;
    }

    /** Publishes {@link StateEvent.Persist} events from now on. */
    public void enablePersistence() {
        keeping = new Keeping(store, facts.node());
    }

    /**
     * The items of all {@link StateEvent.Persist} events so far, without those that later ones replaced. Other threads may
     * call the suppliers.
     */
    public List<Supplier<StorageRecord>> persistentRecords() {
        return keeping == null ? List.of() : keeping.all();
    }

    private void replaced(StateKey key, Entry before, Entry after) {
        repairs.replaced(key, before, after);
        removals.replaced(key, after);
        if (keeping != null) keeping.replaced(key, before, after);
    }

    // ---- inputs ----

    /** Looks at the members first, then handles the input and what is due, and publishes all changes at the end. */
    @Override
    public void handle(
            Input<StateMessage, StateCommand> input, ProtocolContext moment, List<Effect<StateMessage>> effects) {
        this.effects = effects;
        nowNanos = moment.nowNanos();
        datagramBytes = moment.maxDatagramBytes();
        clock.wallClock(moment.epochMillis());
        isSeeking = moment.isJoining();
        int first = effects.size();
        flow.passed(nowNanos, deltas.hasSpareBytes());
        look(input, moment);
        switch (input) {
            case Input.Received(Address from, StateMessage message) -> {
                received(from, message);
                values.fetch(from);
            }
            case Input.CommandReceived(long id, StateCommand command) -> {
                try {
                    commanded(id, command);
                } catch (IllegalArgumentException e) {
                    effects.add(new Effect.Reject<>(id, String.valueOf(e.getMessage())));
                }
            }
            case Input.DigestMismatch(Address peer) -> scuttlebutt.begin(peer);
            default -> {} // updates that got lost on a broken stream are requested again
        }
        tick();
        if (store.renew(shared)) wrote(shared);
        if (hasWritten) continueExchanges(deltas.spread());
        hasWritten = false;
        changes.publish();
        StateEvent kept = keeping == null ? null : keeping.changes();
        if (kept != null) effects.add(first, new Effect.Publish<>(kept)); // before any answer
    }

    private void commanded(long id, StateCommand command) {
        switch (command) {
            case StateCommand.Write write -> writes.submit(id, write);
            case StateCommand.Increment count -> writes.submit(id, count);
            case StateCommand.AwaitReplication(StateKey key, long life, long version, int wanted) -> {
                Origin origin = key.isShared() ? Origin.writer(life) : new Origin(facts.node(), life, false);
                watches.await(id, new LocalWrite(key, origin, version), wanted);
            }
            case StateCommand.TrackConvergence() -> {
                watches.follow();
                answer(id, true);
            }
            case StateCommand.Restore restore -> {
                restore(restore);
                answer(id, true);
            }
        }
    }

    private void received(Address from, StateMessage message) {
        switch (message) {
            case Summary summary -> scuttlebutt.received(from, summary);
            case Rate(long allowed) -> flow.agreed(allowed / 1000.0);
            case Digests digests -> scuttlebutt.received(from, digests);
            case Request request -> scuttlebutt.received(from, request);
            case Delta delta -> deltas.received(from, delta);
            case Watch watch -> watches.received(from, watch);
            case Comparison(ReconcileMessage compare) -> repairs.received(from, compare);
            case Fetch fetch -> repairs.received(from, fetch);
            case Entries entries -> repairs.received(from, entries);
            case Finished finished -> repairs.received(from, finished);
            case Transfer(TransferMessage transfer) -> values.received(from, transfer);
            case Encoded encoded -> throw new IllegalArgumentException("a message that was not decoded");
        }
    }

    private void restore(StateCommand.Restore piece) {
        if (!store.entries().isEmpty() || !store.pending.isEmpty())
            throw new IllegalArgumentException("stored state must return before this node has any other");
        Restoring all = restoring == null ? new Restoring(facts.node()) : restoring;
        restoring = piece.more() ? all : null;
        all.add(piece.items(), piece.intact());
        if (piece.more()) return;
        // The disk has all of it already, and the ids for comparisons are made later.
        store.watcher = (key, before, after) -> removals.replaced(key, after);
        all.fill(store, facts);
        store.watcher = this::replaced;
        repairs.restored();
        if (keeping != null) keeping.restored(all);
        store.logs.rest(nowNanos, 0); // a process may not live long enough to do that later
        watches.forget(VersionVector.EMPTY);
        if (digest() != 0) advanced();
    }

    // ---- time ----

    @Override
    public long nextDeadlineNanos() {
        if (!started) return 0;
        return Math.min(timers.nextDeadlineNanos(), Math.min(repairs.nextDeadlineNanos(), values.nextDeadlineNanos()));
    }

    private void tick() {
        for (Timer due; (due = timers.pollDue(nowNanos)) != null; ) {
            switch (due) {
                case EXCHANGE -> {
                    exchange();
                    if (nowNanos < exchangeUntilNanos) timers.set(Timer.EXCHANGE, nowNanos + settings.intervalNanos());
                }
                case HEARTBEAT -> {
                    store.logs.rest(nowNanos);
                    compareIfStuck();
                    if (!timers.isSet(Timer.EXCHANGE) && digest() != 0) exchange();
                    timers.set(Timer.HEARTBEAT, nowNanos + settings.heartbeatNanos());
                }
                case SERVE -> {
                    deltas.serveOwed();
                    if (deltas.isOwing()) timers.set(Timer.SERVE, budget.whenNanos(deltas.quantum()) + 1);
                }
                case ADMIT -> writes.admit();
                case GOSSIP -> watches.gossip();
                case COLLECT -> watches.collectGarbage();
                case SEARCH -> values.search();
                case RETIRE -> removals.retire();
                case BURY -> {}
            }
        }
        repairs.tick();
        values.serve();
        earlierLives.tick();
    }

    private void exchange() {
        Address peer = randomPeer();
        if (peer != null) scuttlebutt.begin(peer);
    }

    /**
     * There is news. Exchanges continue for about as many periods as the news needs to reach everybody, with a few to
     * spare. News that went {@code toAll} only needs repair, and probes reveal what a few exchanges miss.
     */
    private void continueExchanges(boolean toAll) {
        int rounds = toAll
                ? REPAIR_ROUNDS
                : 36 - Integer.numberOfLeadingZeros(members.others().size() + 1);
        exchangeUntilNanos = Math.max(exchangeUntilNanos, nowNanos + rounds * settings.intervalNanos());
        if (!timers.isSet(Timer.EXCHANGE))
            timers.set(Timer.EXCHANGE, nowNanos + 1 + random.nextLong(settings.intervalNanos()) / 2);
    }

    // Starts a comparison if the rest of an incomplete delta does not arrive, for example because its sender is gone.
    // If no member has the rest, it is lost.
    private void compareIfStuck() {
        for (OriginLog log : store.logs.all()) {
            if (!deltas.isStuck(log)) continue;
            if (log.ended && removals.areAllHereSince(log.changedNanos)) {
                log.completed(Math.max(log.last(), log.need));
                store.logs.changed(log);
                advanced();
                continue;
            }
            Address peer = randomPeer();
            if (peer != null) repairs.unsure(peer);
            return;
        }
    }

    void setIfUnset(Timer timer, long deadlineNanos) {
        if (!timers.isSet(timer)) timers.set(timer, deadlineNanos);
    }

    /** Something waits for the budget. */
    void serveSoon() {
        setIfUnset(Timer.SERVE, Math.max(nowNanos + 1, budget.whenNanos(1)));
    }

    // ---- members ----

    // A node without any state needs no members to handle what others without state send. So N idle nodes need not keep
    // N lists of N members.
    private void look(Input<StateMessage, StateCommand> input, ProtocolContext moment) {
        if (!started) {
            started = true;
            timers.set(Timer.HEARTBEAT, nowNanos + random.nextLong(settings.heartbeatNanos()) + 1);
            members(MemberSnapshot.EMPTY, moment.self());
        }
        boolean exactly = switch (input) {
            // With an old list, the wait could end with too few.
            case Input.CommandReceived(long id, StateCommand command) ->
                command instanceof StateCommand.AwaitReplication;
            case Input.MembershipChanged(MembershipEvent change) -> change instanceof MembershipEvent.SelfChanged;
            default -> false;
        };
        boolean isAboutNobody = switch (input) {
            case Input.Received(Address from, StateMessage message) ->
                message instanceof Summary summary && Arrays.equals(summary.hashes(), new int[1]);
            case Input.CommandReceived<StateMessage, StateCommand> command -> false;
            default -> !exactly;
        };
        if (digest() == 0 && isAboutNobody) return;
        MemberSnapshot now = exactly ? moment.freshSnapshot() : moment.snapshot();
        if (!members.isCurrent(now)) members(now, moment.self());
    }

    private void members(MemberSnapshot now, Member self) {
        if (self.generation() > facts.runId()) live(self.generation());
        members.update(now, self);
        scuttlebutt.membersChanged();
        for (Origin origin : List.copyOf(store.origins())) {
            if (members.include(origin)) continue;
            changes.publishAll(origin);
            earlierLives.ended(origin);
        }
        store.garbage.judge(members);
        removals.membersChanged();
        watches.members(members.all());
        watches.forget(VersionVector.EMPTY);
    }

    /**
     * This node has a new generation, since an earlier process had a higher one. It writes its values again under the
     * new origins.
     */
    private void live(long generation) {
        Origin before = facts;
        List<Map.Entry<StateKey, Value>> own = new ArrayList<>();
        Namespaces.nodeStateOf(store, before.node()).forEach((key, entry) -> {
            if (entry.hasValue()) own.add(Map.entry(key, entry.latest().value()));
        });
        store.keepVisible(before);
        facts = new Origin(before.node(), generation, false);
        Origin written = shared;
        shared = new Origin(before.node(), generation, true);
        store.renumber(written, shared);
        for (Saved each : store.numberAnew(facts, own))
            store.replace(each.key(), store.known(each.key()), each.known());
        watches.renamed(before);
        if (!own.isEmpty()) wrote(facts);
        if (store.visibleVersion(shared) > 0) wrote(shared);
    }

    /**
     * Whether a peer counts updates that this node never made. Then this node renumbers its updates above those;
     * otherwise all nodes would ignore its next ones. Repeated claims are answered less and less often.
     */
    boolean refutes(long origin, long version) {
        Origin own = origin == facts.hash() ? facts : shared;
        if (origin != own.hash()) return false;
        OriginLog log = store.logs.get(own);
        if (version <= (log == null ? 0 : log.clock)) return false;
        if (nowNanos - outrunNanos < restNanos) return true;
        boolean again = nowNanos - outrunNanos < 8 * Math.max(restNanos, settings.intervalNanos());
        restNanos = again ? Math.min(MAX_REST_NANOS, 2 * restNanos + settings.intervalNanos()) : 0;
        outrunNanos = nowNanos;
        if (version > MAX_OUTRUN) {
            effects.add(new Effect.NewGeneration<>()); // too few numbers are left above
        } else {
            store.renumber(own, version);
            wrote(own);
        }
        return true;
    }

    @Nullable
    Address randomPeer() {
        List<Address> others = members.others();
        return others.isEmpty() ? null : others.get(random.nextInt(others.size()));
    }

    // ---- effects ----

    /** Sends a message, by stream if it is too large for a datagram. */
    void send(Address to, StateMessage message) {
        send(to, message, false);
    }

    /** @param stream whether the message must not be lost or overtaken */
    void send(Address to, StateMessage message, boolean stream) {
        Encoded encoded = Encoded.of(message);
        spent(encoded.sizeBytes());
        effects.add(new Effect.Send<>(to, encoded, stream || encoded.sizeBytes() > datagramBytes));
    }

    void spent(int bytes) {
        budget.spend(bytes);
        sentBytes += bytes;
    }

    /** Sends a small message to all members. */
    void sendToAll(Encoded message) {
        spent(message.sizeBytes());
        effects.add(new Effect.Broadcast<>(message));
    }

    void publish(StateEvent event) {
        effects.add(new Effect.Publish<>(event));
    }

    void answer(long id, Object result) {
        effects.add(new Effect.Complete<>(id, result));
    }

    /** This node made an update. */
    void wrote(Origin origin) {
        OriginLog log = store.logs.get(origin);
        if (log != null) log.changedNanos = nowNanos;
        hasWritten = true;
        watches.wrote(origin);
    }

    /** This node has learned something. */
    void advanced() {
        advanced(false);
    }

    /** @param toAll whether all members got the same message */
    void advanced(boolean toAll) {
        continueExchanges(toAll);
        watches.advanced();
    }

    // ---- reading, between two inputs ----

    /** This node's state. */
    public StateStore store() {
        return store;
    }

    @Override
    public List<SequenceRange> syncRanges() {
        List<SequenceRange> marks = new ArrayList<>();
        for (OriginLog log : store.logs.all())
            if (log.seen() > 0) marks.add(new SequenceRange(log.origin.hash(), 0, log.seen()));
        return marks;
    }

    @Override
    public boolean contains(SequenceRange mark) {
        OriginLog log = store.logs.get(mark.source());
        return log != null && log.seen() >= mark.last();
    }

    @Override
    public int digest(long nowNanos) {
        return digest();
    }

    /** Equal on nodes that have the same updates; 0 for none. */
    int digest() {
        return Scuttlebutt.fold(store.logs.hash());
    }

    /** Equal on nodes that show the same values; 0 while nodes with the same updates may show others. */
    int content() {
        boolean isSettled = !timers.isSet(Timer.EXCHANGE) && store.isSettled();
        return isSettled ? Scuttlebutt.fold(store.contentHash()) | 1 : 0;
    }

    /** The origin of this node's facts. */
    public Origin nodeStateOrigin() {
        return facts;
    }

    /** The origin of this node's writes to shared entries. */
    public Origin sharedOrigin() {
        return shared;
    }

    /** How many members are known to have this node's writes. */
    public Convergence convergence() {
        return watches.convergence();
    }

    /** Bytes of all messages sent so far. */
    public long sentBytes() {
        return sentBytes;
    }
}
