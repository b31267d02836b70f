package dev.grapevine.serf;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.Timers;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Status;
import dev.grapevine.serf.memberlist.Encryptor;
import dev.grapevine.serf.memberlist.Keyring;
import dev.grapevine.serf.memberlist.PacketCodec;
import dev.grapevine.serf.memberlist.StreamCodec;
import dev.grapevine.serf.memberlist.WireSettings;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.Versions;
import dev.grapevine.serf.wire.SerfMessage;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** The shared state of one node: settings, the current input, clocks, queues, timers and the protocol components. */
final class SerfContext {
    final SerfSettings settings;
    final RandomGenerator random;
    Effects effects = new Effects(); // for the current input
    final Keyring keyring;
    final Timers<Timer> timers = new Timers<>();
    final LamportClock memberClock = new LamportClock();
    final LamportClock eventClock = new LamportClock();
    final LamportClock queryClock = new LamportClock();
    final BroadcastQueue intentQueue;
    final BroadcastQueue queryQueue;
    final BroadcastQueue eventQueue;
    final List<BroadcastQueue> queues; // highest priority first
    final Set<Long> openCommands = new LinkedHashSet<>(); // neither completed nor rejected yet
    private long nowNanos;
    private long startEpochMillis; // wall-clock time at which the machine started

    // memberlist layer
    final Versions versions;
    final NodeTable nodes;
    final ReapedNodes reapedNodes = new ReapedNodes();
    final IncrementalTasks tasks = new IncrementalTasks();
    final Outbox outbox;
    final Memberlist memberlist;
    final MergeRules rules = new MergeRules(this);
    final Prober prober = new Prober(this);
    final StreamHandler streams;
    final UnknownSenders unknownSenders = new UnknownSenders(this);

    // Serf layer
    final Snapshotter snapshotter;
    final Coalescer coalescer = new Coalescer(this);
    final MemberTable members = new MemberTable(this);
    final UserEventHandler events;
    final SerfDelegate delegate;
    final QueryHandler queries;
    final KeyManager keyManager = new KeyManager(this);
    final NameConflictResolver conflicts = new NameConflictResolver(this);
    final Joiner joiner = new Joiner(this);
    final LeaveCoordinator leaveCoordinator = new LeaveCoordinator(this);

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
        this.snapshotter = new Snapshotter(this);
        this.events = new UserEventHandler(this);
        this.queries = new QueryHandler(this);
        this.delegate = new SerfDelegate(this);
        WireSettings wire = new WireSettings(Bytes.utf8(settings.label), settings.compression, 1);
        Encryptor encryptor = new Encryptor(keyring, random);
        PacketCodec packets = new PacketCodec(wire, encryptor);
        this.versions = Versions.serf(settings.protocol);
        this.nodes = new NodeTable(random);
        this.outbox = new Outbox(this, packets);
        this.memberlist = new Memberlist(this, packets);
        this.streams = new StreamHandler(this, new StreamCodec(wire, encryptor));
    }

    /** Starts handling an input. */
    void begin(long nowNanos, Effects effects) {
        this.nowNanos = nowNanos;
        this.effects = effects;
    }

    /** Returns the nanoseconds since the machine started. */
    long now() {
        return nowNanos;
    }

    /** Returns a random time within the next {@code nanos}, so that nodes started together do not act in lockstep. */
    long jittered(long nanos) {
        return nowNanos + random.nextLong(nanos);
    }

    /** Synchronizes with the wall clock. */
    void setClock(long epochMillis) {
        startEpochMillis = epochMillis - nowNanos / 1_000_000;
    }

    long epochMillis() {
        return startEpochMillis + nowNanos / 1_000_000;
    }

    boolean isSelf(String name) {
        return name.equals(settings.name);
    }

    void publish(SerfEvent event) {
        effects.add(new Effect.Publish(event));
    }

    void log(SerfEvent.LogLevel severity, String source, String message) {
        publish(new SerfEvent.LogMessage(severity, source, message));
    }

    void warn(String message) {
        log(SerfEvent.LogLevel.WARN, "serf", message);
    }

    void info(String message) {
        log(SerfEvent.LogLevel.INFO, "serf", message);
    }

    /** Logs a warning with the source {@code memberlist}. */
    void memberlistWarn(String message) {
        log(SerfEvent.LogLevel.WARN, "memberlist", message);
    }

    /** Logs a debug message with the source {@code memberlist}. The message is only built if debug logging is on. */
    void memberlistDebug(Supplier<String> message) {
        if (settings.debugLogging) log(SerfEvent.LogLevel.DEBUG, "memberlist", message.get());
    }

    void complete(long id, Object result) {
        openCommands.remove(id);
        effects.add(new Effect.Complete(id, result));
    }

    void reject(long id, RejectionReason reason, String message) {
        openCommands.remove(id);
        effects.add(new Effect.Reject(id, reason, message));
    }

    /**
     * Broadcasts a join intent with a Lamport time {@code offset} ahead of the local clock. The clock has witnessed
     * every intent about this node, so the new intent supersedes them.
     */
    void broadcastJoin(long offset) {
        SerfMessage.Join join = new SerfMessage.Join(memberClock.time() + offset, settings.name);
        members.onJoinIntent(join);
        intentQueue.add(join.encode(), null, null);
    }

    /** Creates evidence without probe observations. */
    Evidence evidence(Status status, long incarnation, String source, String reason) {
        return new Evidence(epochMillis(), status, incarnation, source, List.of(), List.of(), 0, null, 0, reason);
    }
}
