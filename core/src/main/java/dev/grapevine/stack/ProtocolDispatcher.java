package dev.grapevine.stack;

import dev.grapevine.aggregate.AggregateCommand;
import dev.grapevine.aggregate.AggregateMessage;
import dev.grapevine.aggregate.Aggregator;
import dev.grapevine.coordinates.engine.CoordinateCommand;
import dev.grapevine.coordinates.engine.CoordinateMessage;
import dev.grapevine.coordinates.engine.CoordinateProtocol;
import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Event;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.internal.OpenRing;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.protocol.Drainable;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.query.QueryCommand;
import dev.grapevine.query.QueryMessage;
import dev.grapevine.query.QueryProtocol;
import dev.grapevine.ring.RingCommand;
import dev.grapevine.ring.RingMessage;
import dev.grapevine.ring.RingProtocol;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.rpc.RpcMessage;
import dev.grapevine.rpc.RpcProtocol;
import dev.grapevine.rumor.PublishRumor;
import dev.grapevine.rumor.RumorMessage;
import dev.grapevine.rumor.RumorProtocol;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateMessage;
import dev.grapevine.state.StateReplica;
import dev.grapevine.state.StateSettings;
import dev.grapevine.topic.TopicCommand;
import dev.grapevine.topic.TopicMessage;
import dev.grapevine.topic.TopicProtocol;
import dev.grapevine.topic.TopicSettings;
import dev.grapevine.transport.engine.Delivery;
import dev.grapevine.transport.engine.Transport;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.IntToLongFunction;
import java.util.random.RandomGenerator;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches inputs to the protocols above membership and performs their effects. The combined digest and deadline are
 * needed after every input; they are cached per protocol, because most packets are probes that no protocol sees.
 */
final class ProtocolDispatcher {
    /** The services that the node provides to its protocols. */
    interface NodeContext extends ProtocolContext {
        /** Sends a message of the protocol {@code number}. Returns false if the send buffer is full. */
        boolean send(int number, Address to, Encodable message, Delivery delivery);

        /** Gives this node a new generation. */
        void newGeneration();

        void announceRings(List<OpenRing> rings);

        void publish(Event event);

        void complete(long id, Object result);

        void reject(long id, RejectionReason reason, String message);

        /** Keeps an exception until the current input is finished. */
        void onFailure(RuntimeException e);
    }

    /** Passes inputs to one protocol, performs its effects, and caches its digest and deadline. */
    private final class Runner<M extends Encodable, C> {
        final String name;
        final int number; // the protocol's id on the wire
        final Function<ByteBuffer, M> decoder; // decodes one message that fills the buffer
        final Protocol<M, C> protocol;
        private final Class<M> messageType;
        private final Class<C> commandType;
        boolean hadInput = true;
        long nextDeadlineNanos;
        int digest;

        Runner(
                String name,
                int number,
                Class<M> messageType,
                Class<C> commandType,
                Function<ByteBuffer, M> decoder,
                Protocol<M, C> protocol) {
            this.name = name;
            this.number = number;
            this.messageType = messageType;
            this.commandType = commandType;
            this.decoder = decoder;
            this.protocol = protocol;
        }

        void onMessage(Address from, Encodable message, NodeContext node) {
            dispatch(new Input.Received<>(from, messageType.cast(message)), node);
        }

        boolean onCommand(long id, Command command, NodeContext node) {
            if (!commandType.isInstance(command)) return false;
            if (drain.hasStarted() && protocol instanceof Drainable drainable && drainable.isWrite(command))
                throw new CommandRejectedException(RejectionReason.CLOSED, "the node is leaving the cluster");
            dispatch(new Input.CommandReceived<>(id, commandType.cast(command)), node);
            return true;
        }

        void dispatch(Input<M, C> input, NodeContext node) {
            hadInput = true;
            stale = true;
            nowNanos = node.nowNanos();
            List<Effect<M>> effects = new ArrayList<>(); // not reused: an effect may trigger a reentrant input
            try {
                protocol.handle(input, node, effects);
            } catch (RuntimeException e) {
                if (input instanceof Input.CommandReceived) throw e; // this is how a command is rejected
                node.onFailure(e);
            }
            for (int i = 0; i < effects.size(); i++) {
                switch (effects.get(i)) {
                    case Effect.Send<M>(Address to, M message, boolean isReliable) -> {
                        if (!node.send(number, to, message, isReliable ? Delivery.RELIABLE : unreliable()))
                            dispatch(new Input.SendFailed<>(to), node);
                    }
                    case Effect.Broadcast<M>(M message) ->
                        broadcast.dispatch(
                                new Input.CommandReceived<>(0, new TreeBroadcast.Start(number, message)), node);
                    case Effect.RunAntiEntropy<M>(Address peer) -> onDigestMismatch(peer, node);
                    case Effect.NewGeneration<M>() -> node.newGeneration();
                    case Effect.AnnounceRings<M>(List<OpenRing> open) -> node.announceRings(open);
                    case Effect.Publish<M>(Event event) -> node.publish(event);
                    case Effect.Complete<M>(long id, Object result) -> node.complete(id, result);
                    case Effect.Reject<M>(long id, RejectionReason reason, String message) ->
                        node.reject(id, reason, message);
                }
            }
        }

        // Coordinates ride on probes and their acks.
        private Delivery unreliable() {
            return this == coordinates ? Delivery.DIRECT : Delivery.BEST_EFFORT;
        }

        void refresh() {
            hadInput = false;
            // Never in the past: the driver would take a tick that seems late for a pause of the process.
            nextDeadlineNanos = Math.max(nowNanos, protocol.nextDeadlineNanos());
            // Multiplying by the number keeps equal digests of two protocols from cancelling out in the XOR.
            digest = protocol.digest(nowNanos) * (0x9E37_79B1 + 2 * number);
        }
    }

    private static final long HEARTBEAT_NANOS = 60_000_000_000L;
    static final int FIRST_NUMBER = 32; // lower numbers are membership message types

    /** Exclusive upper bound of protocol numbers. */
    static final int NUMBER_LIMIT = 48;

    private final Runner<?, ?>[] runners;
    private final Drain drain;
    private final Runner<TopicMessage, TopicCommand> topics;
    private final Runner<StateMessage, StateCommand> state;
    private final Runner<RingMessage, RingCommand> rings;
    private final Runner<CoordinateMessage, CoordinateCommand> coordinates;
    private final Runner<TreeBroadcast.Packet, TreeBroadcast.Start> broadcast;
    private final Runner<SyncMessage, SyncCommand> sync;
    private final Runner<StalenessMessage, StalenessTracker.Call> staleness;
    private final @Nullable Runner<?, ?>[] byNumber = new Runner<?, ?>[NUMBER_LIMIT - FIRST_NUMBER];
    private long lastJoinNanos = Long.MIN_VALUE;
    private int liveAtLastJoin;
    private final RandomGenerator samplingRandom;
    private long nowNanos; // of the latest input
    private boolean stale = true; // whether digest and deadline may have changed
    private long nextDeadlineNanos;
    private int digest;

    /** Splits the random generator per protocol, so that adding one does not change the others' sequences. */
    ProtocolDispatcher(NodeSettings settings, SplittableGenerator random) {
        long gossipNanos = settings.membership().gossipIntervalNanos();
        ProtocolSettings protocols = settings.protocols();
        TopicSettings topicSettings = new TopicSettings(
                Math.max(2_000_000, gossipNanos / 100),
                protocols.topicBufferBytes(),
                protocols.bufferBytes(),
                protocols.historyNanos(),
                settings.membership().partialView(),
                protocols.limits());
        long period = settings.rumors().intervalNanos();
        // Probes already reveal differences, so the heartbeat is only a fallback.
        StateSettings stateSettings = new StateSettings(
                        period, Math.max(HEARTBEAT_NANOS, period), protocols.stateBytesPerSecond())
                .limitedTo(protocols.bufferBytes())
                .withMaxSeparationNanos(protocols.maxSeparationNanos())
                .withLimits(protocols.limits());
        RumorProtocol rumors =
                new RumorProtocol(settings.rumors(), protocols.historyNanos(), protocols.bufferBytes(), random.split());
        Aggregator aggregates = new Aggregator(settings.membership().partialView(), random.split());
        QueryProtocol queries = new QueryProtocol(gossipNanos, random.split());
        CoordinateProtocol coordinateProtocol = new CoordinateProtocol(random.split());
        RandomGenerator stateRandom = random.split();
        samplingRandom = random.split();
        RandomGenerator ringRandom = random.split();
        StateReplica state =
                new StateReplica(settings.name(), settings.generation(), stateSettings, stateRandom, random.nextLong());
        if (protocols.persistState()) state.enablePersistence();
        InitialSync initialSync = new InitialSync(this::syncRanges, this::contains, this::renew);
        topics = new Runner<>(
                "topic",
                40,
                TopicMessage.class,
                TopicCommand.class,
                TopicMessage::decode,
                new TopicProtocol(settings.name(), settings.generation(), topicSettings));
        this.state = new Runner<>("state", 33, StateMessage.class, StateCommand.class, StateMessage::decode, state);
        coordinates = new Runner<>(
                "coordinate",
                43,
                CoordinateMessage.class,
                CoordinateCommand.class,
                CoordinateMessage::decode,
                coordinateProtocol);
        broadcast = new Runner<>(
                "broadcast",
                TreeBroadcast.NUMBER,
                TreeBroadcast.Packet.class,
                TreeBroadcast.Start.class,
                body -> TreeBroadcast.Packet.decode(body, this::decodeBroadcast),
                new TreeBroadcast(
                        2 * stateSettings.gossipBytesPerSecond(), // a parent sends several copies
                        settings.transport().acceptsPlaintext(settings.keys() != null)));
        sync = new Runner<>("initial_sync", 47, SyncMessage.class, SyncCommand.class, SyncMessage::decode, initialSync);
        staleness = new Runner<>(
                "staleness",
                41,
                StalenessMessage.class,
                StalenessTracker.Call.class,
                StalenessMessage::decode,
                new StalenessTracker(state, settings.membership()));
        SortedMap<Integer, Drainable> drainables = new TreeMap<>();
        drain = new Drain(drainables, initialSync);
        rings = new Runner<>(
                "ring",
                44,
                RingMessage.class,
                RingCommand.class,
                RingMessage::decode,
                new RingProtocol(protocols.persistState(), ringRandom));
        runners = new Runner<?, ?>[] {
            new Runner<>("rumor", 32, RumorMessage.class, PublishRumor.class, RumorMessage::decode, rumors),
            new Runner<>(
                    "aggregate",
                    36,
                    AggregateMessage.class,
                    AggregateCommand.class,
                    AggregateMessage::decode,
                    aggregates),
            topics,
            new Runner<>("query", 42, QueryMessage.class, QueryCommand.class, QueryMessage::decode, queries),
            coordinates,
            new Runner<>(
                    "rpc",
                    45,
                    RpcMessage.class,
                    RpcCommand.class,
                    RpcMessage::decode,
                    new RpcProtocol(
                            protocols.bufferBytes(), settings.membership().gossipIntervalNanos())),
            new Runner<>("drain", 39, DrainMessage.class, Drain.Request.class, DrainMessage::decode, drain),
            this.state,
            broadcast,
            sync,
            rings,
            staleness
        };
        for (Runner<?, ?> runner : runners) byNumber[runner.number - FIRST_NUMBER] = runner;
        for (Runner<?, ?> runner : runners)
            if (runner.protocol instanceof Drainable drainable) drainables.put(runner.number, drainable);
    }

    /** Returns the generator for sampling peers, so that protocols do not disturb membership's random sequence. */
    RandomGenerator samplingRandom() {
        return samplingRandom;
    }

    private @Nullable Runner<?, ?> find(int number) {
        int index = number - FIRST_NUMBER;
        return index < 0 || index >= byNumber.length ? null : byNumber[index];
    }

    /** Returns whether a protocol has this number. Other numbers belong to membership or are unknown. */
    boolean hasProtocol(int number) {
        return find(number) != null;
    }

    /** Decodes a message of the protocol {@code number}. */
    Encodable decode(int number, ByteBuffer body) {
        Runner<?, ?> runner = find(number);
        if (runner == null) throw new MalformedPacketException(Reason.BAD_VALUE, body.position());
        return runner.decoder.apply(body);
    }

    /** A broadcast passes for a message from its origin, so it must not carry those of other protocols, such as RPC. */
    private Encodable decodeBroadcast(int number, ByteBuffer body) {
        if (number != state.number && number != topics.number)
            throw new MalformedPacketException(Reason.BAD_VALUE, body.position());
        return decode(number, body);
    }

    /** Converts byte counts by wire type into a map by protocol name. */
    SortedMap<String, Long> byName(IntToLongFunction bytes) {
        long membership = 0;
        for (int type = 0; type < FIRST_NUMBER; type++)
            if (type != Transport.MESSAGE_TYPE) membership += bytes.applyAsLong(type);
        SortedMap<String, Long> named =
                new TreeMap<>(Map.of("membership", membership, "transport", bytes.applyAsLong(Transport.MESSAGE_TYPE)));
        for (Runner<?, ?> runner : runners) named.put(runner.name, bytes.applyAsLong(runner.number));
        return named;
    }

    private List<SyncMessage.ProtocolRange> syncRanges() {
        List<SyncMessage.ProtocolRange> ranges = new ArrayList<>();
        for (Runner<?, ?> runner : runners)
            for (SequenceRange range : runner.protocol.syncRanges())
                ranges.add(new SyncMessage.ProtocolRange(runner.number, range));
        return ranges;
    }

    private boolean contains(SyncMessage.ProtocolRange range) {
        Runner<?, ?> runner = find(range.number());
        return runner == null || runner.protocol.contains(range.range());
    }

    private SyncMessage.ProtocolRange renew(SyncMessage.ProtocolRange awaited, SequenceRange latest) {
        Runner<?, ?> runner = find(awaited.number());
        return runner == null
                ? awaited
                : new SyncMessage.ProtocolRange(awaited.number(), runner.protocol.renew(awaited.range(), latest));
    }

    /** Returns the protocol of this class. */
    <P extends Protocol<?, ?>> P get(Class<P> type) {
        for (Runner<?, ?> runner : runners) if (type.isInstance(runner.protocol)) return type.cast(runner.protocol);
        throw new IllegalArgumentException("unknown protocol: " + type);
    }

    void onMessage(int number, Address from, Encodable message, NodeContext node) {
        Runner<?, ?> runner = find(number);
        if (runner == null) throw new IllegalArgumentException("unknown protocol: " + number);
        runner.onMessage(from, message, node);
        if (message instanceof DrainMessage) tick(topics, node); // which may have adopted something
        if (message instanceof TreeBroadcast.Message broadcast
                && broadcast.message() instanceof TreeBroadcast.Received inner
                && inner.known() != null) onMessage(broadcast.number(), broadcast.origin(), inner.known(), node);
    }

    /** Passes a command to its protocol. Returns false if there is none. */
    boolean onCommand(long id, Command command, NodeContext node) {
        for (Runner<?, ?> runner : runners) if (runner.onCommand(id, command, node)) return true;
        return false;
    }

    void tick(NodeContext node) {
        if (nextDeadlineNanos() > node.nowNanos()) return;
        for (Runner<?, ?> runner : runners)
            if (runner.nextDeadlineNanos <= node.nowNanos()) runner.dispatch(new Input.Tick<>(), node);
    }

    void onClockJump(long nanos, NodeContext node) {
        for (Runner<?, ?> runner : runners) runner.dispatch(new Input.ClockJumped<>(nanos), node);
    }

    /** Flushes messages that were batched during the current input, which saves a wakeup. */
    void flush(NodeContext node) {
        if (!stale && nextDeadlineNanos > node.nowNanos()) return;
        if (topics.protocol.nextDeadlineNanos() <= node.nowNanos()) tick(topics, node);
        if (broadcast.protocol.nextDeadlineNanos() <= node.nowNanos()) tick(broadcast, node);
    }

    private void tick(Runner<?, ?> runner, NodeContext node) {
        runner.dispatch(new Input.Tick<>(), node);
    }

    void onMembershipEvent(MembershipEvent event, NodeContext node) {
        // Joins are by far the most frequent change, and only these protocols need them immediately.
        boolean isJoin = event instanceof MembershipEvent.MemberChanged change && change.before() == null;
        boolean hasRings = event instanceof MembershipEvent.MemberChanged change
                && !change.member().rings().isEmpty();
        // Of the many joins in one message, the first tells state, the sync and the staleness tracker all they need.
        boolean isFirst = !isJoin || node.nowNanos() != lastJoinNanos || node.liveMembers() != liveAtLastJoin;
        if (isJoin) {
            lastJoinNanos = node.nowNanos();
            liveAtLastJoin = node.liveMembers();
        }
        for (Runner<?, ?> runner : runners)
            if (!isJoin
                    || runner == topics
                    || runner == rings && hasRings
                    || isFirst && (runner == state || runner == sync || runner == staleness))
                runner.dispatch(new Input.MembershipChanged<>(event), node);
    }

    void onSeedsAdded(NodeContext node) {
        get(InitialSync.class).onSeedsAdded(node);
        tick(sync, node);
        tick(staleness, node);
    }

    /** Notes that this node's tags have changed. */
    void onTagsChanged(Member before, NodeContext node) {
        if (!before.zone().equals(node.self().zone()))
            topics.dispatch(new Input.MembershipChanged<>(new MembershipEvent.SelfChanged(node.self(), before)), node);
        get(RingProtocol.class).onSelfChanged();
        tick(rings, node);
    }

    void onDigestMismatch(Address differing, NodeContext node) {
        Address peer = get(InitialSync.class).sourceInPlaceOf(differing, node);
        for (Runner<?, ?> runner : runners) runner.dispatch(new Input.DigestMismatch<>(peer), node);
    }

    void onDigestCompared(StalenessTracker.DigestCompared compared, NodeContext node) {
        staleness.dispatch(new Input.CommandReceived<>(0, compared), node);
    }

    void onSendFailed(Address peer, NodeContext node) {
        for (Runner<?, ?> runner : runners) runner.dispatch(new Input.SendFailed<>(peer), node);
    }

    void onRefused(Address peer, String reason, NodeContext node) {
        for (Runner<?, ?> runner : runners)
            if (runner.protocol instanceof RpcProtocol) runner.dispatch(new Input.Refused<>(peer, reason), node);
    }

    void beforeProbe(Address peer, NodeContext node) {
        coordinates.dispatch(new Input.BeforeProbe<>(peer), node);
    }

    void onRttMeasured(Member member, long roundTripNanos, NodeContext node) {
        coordinates.dispatch(new Input.RttMeasured<>(member, roundTripNanos), node);
        topics.dispatch(new Input.RttMeasured<>(member, roundTripNanos), node);
        if (!member.zone().equals(node.self().zone()))
            broadcast.dispatch(new Input.RttMeasured<>(member, roundTripNanos), node);
    }

    long nextDeadlineNanos() {
        refresh();
        return nextDeadlineNanos;
    }

    /** Returns the combined digest of all protocols. A protocol without state does not affect it. */
    int digest() {
        refresh();
        return digest;
    }

    private void refresh() {
        if (!stale) return;
        stale = false;
        nextDeadlineNanos = Long.MAX_VALUE;
        digest = 0;
        for (Runner<?, ?> runner : runners) {
            if (runner.hadInput) runner.refresh();
            nextDeadlineNanos = Math.min(nextDeadlineNanos, runner.nextDeadlineNanos);
            digest ^= runner.digest;
        }
    }
}
