package dev.grapevine.serf;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Timers;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Status;
import dev.grapevine.serf.memberlist.Keyring;
import dev.grapevine.serf.memberlist.PacketCodec;
import dev.grapevine.serf.memberlist.Sealer;
import dev.grapevine.serf.memberlist.StreamCodec;
import dev.grapevine.serf.memberlist.Versions;
import dev.grapevine.serf.memberlist.Wire;
import dev.grapevine.serf.msgpack.Bytes;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** Everything that belongs to one node: settings, the input being handled, clocks, queues and timers, and the parts that share them. */
final class SerfContext {
    final SerfSettings settings;
    final RandomGenerator random;
    Effects effects = new Effects(); // of the input being handled
    final Keyring keyring;
    final Timers<Timer> timers = new Timers<>();
    final LamportClock memberClock = new LamportClock();
    final LamportClock eventClock = new LamportClock();
    final LamportClock queryClock = new LamportClock();
    final BroadcastQueue intentQueue;
    final BroadcastQueue queryQueue;
    final BroadcastQueue eventQueue;
    final List<BroadcastQueue> queues; // the most urgent first
    private long nowNanos;
    private long bornMillis; // when the machine was started, by the wall clock

    // memberlist, the lower layer
    final Versions versions;
    final NodeTable nodes;
    final Graveyard graveyard = new Graveyard();
    final Chores chores = new Chores();
    final Outbox outbox;
    final Memberlist memberlist;
    final MergeRules rules = new MergeRules(this);
    final Prober prober = new Prober(this);
    final Exchanger exchanger;
    final Strangers strangers = new Strangers(this);

    // Serf
    final SnapshotLines snapshot;
    final Coalescer coalescer = new Coalescer(this);
    final MemberTable members = new MemberTable(this);
    final UserEvents events;
    final SerfDelegate delegate;
    final Queries queries;
    final KeyQueries keyQueries = new KeyQueries(this);
    final Conflicts conflicts = new Conflicts(this);
    final Joiner joiner = new Joiner(this);
    final Departure departure = new Departure(this);

    SerfContext(SerfSettings settings, RandomGenerator random) {
        this.settings = settings;
        this.random = random;
        this.keyring = new Keyring(settings.keys);
        int mult = settings.timings.retransmitMult();
        this.intentQueue = new BroadcastQueue(mult);
        this.queryQueue = new BroadcastQueue(mult);
        this.eventQueue = new BroadcastQueue(mult);
        this.queues = List.of(intentQueue, queryQueue, eventQueue);
        memberClock.increment();
        eventClock.increment();
        queryClock.increment();
        memberClock.witness(settings.snapshot.clock());
        eventClock.witness(settings.snapshot.eventClock());
        queryClock.witness(settings.snapshot.queryClock());
        this.snapshot = new SnapshotLines(this);
        this.events = new UserEvents(this);
        this.queries = new Queries(this);
        this.delegate = new SerfDelegate(this);
        Wire wire = new Wire(Bytes.utf8(settings.label), settings.compression, 1);
        Sealer sealer = new Sealer(keyring, random);
        PacketCodec packets = new PacketCodec(wire, sealer);
        this.versions = Versions.serf(settings.protocol);
        this.nodes = new NodeTable(random);
        this.outbox = new Outbox(this, packets);
        this.memberlist = new Memberlist(this, packets);
        this.exchanger = new Exchanger(this, new StreamCodec(wire, sealer));
    }

    /** Begins to handle an input. */
    void begin(long nowNanos, Effects effects) {
        this.nowNanos = nowNanos;
        this.effects = effects;
    }

    /** Nanoseconds since the machine was started. */
    long now() {
        return nowNanos;
    }

    /** A moment within the next {@code nanos}, so that nodes started together do not act together. */
    long soon(long nanos) {
        return nowNanos + random.nextLong(nanos);
    }

    /** Takes the wall clock's time at this moment. */
    void setClock(long epochMillis) {
        bornMillis = epochMillis - nowNanos / 1_000_000;
    }

    long epochMillis() {
        return bornMillis + nowNanos / 1_000_000;
    }

    boolean isSelf(String name) {
        return name.equals(settings.name);
    }

    void publish(SerfEvent event) {
        effects.add(new Effect.Publish(event));
    }

    void notice(SerfEvent.Severity severity, String source, String text) {
        publish(new SerfEvent.Notice(severity, source, text));
    }

    void warn(String text) {
        notice(SerfEvent.Severity.WARN, "serf", text);
    }

    void info(String text) {
        notice(SerfEvent.Severity.INFO, "serf", text);
    }

    /** Warns in the name of the lower layer. */
    void warnBelow(String text) {
        notice(SerfEvent.Severity.WARN, "memberlist", text);
    }

    /** Publishes a detail for the debug log of the lower layer. The text is made only if that is on. */
    void detail(Supplier<String> text) {
        if (settings.tellDetails) notice(SerfEvent.Severity.DEBUG, "memberlist", text.get());
    }

    void answer(long id, Object result) {
        effects.add(new Effect.Complete(id, result));
    }

    void refuse(long id, String reason) {
        effects.add(new Effect.Reject(id, reason));
    }

    /**
     * Announces that this node is a member, at a Lamport time {@code ahead} of our clock. That clock has passed every
     * intent about us, so this one wins.
     */
    void announceJoin(long ahead) {
        SerfMessage.Join join = new SerfMessage.Join(memberClock.time() + ahead, settings.name);
        members.joinIntent(join);
        intentQueue.add(join.encoded(), null, null);
    }

    /** Evidence that needed no probe. */
    Evidence evidence(Status status, long incarnation, String source, String note) {
        return new Evidence(epochMillis(), status, incarnation, source, List.of(), List.of(), 0, null, 0, note);
    }
}
