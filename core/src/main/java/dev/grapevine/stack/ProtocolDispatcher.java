package dev.grapevine.stack;

import dev.grapevine.aggregate.AggregateCommand;
import dev.grapevine.aggregate.AggregateMessage;
import dev.grapevine.aggregate.Aggregator;
import dev.grapevine.coordinates.CoordinateCommand;
import dev.grapevine.coordinates.CoordinateMessage;
import dev.grapevine.coordinates.CoordinateProtocol;
import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Event;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.query.QueryCommand;
import dev.grapevine.query.QueryMessage;
import dev.grapevine.query.QueryProtocol;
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
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.random.RandomGenerator.SplittableGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs all protocols of a node besides membership; every node of a cluster has the same ones. The common digest and
 * deadline are needed after every input. They are computed again only for protocols that had an input, since most
 * packets are probes.
 */
final class ProtocolDispatcher {
    /** The node's services for its protocols. */
    interface Surroundings extends ProtocolContext {
        /**
         * Sends a message of the protocol {@code number}. Returns false if too much waits for the peer's stream
         * already.
         */
        boolean send(int number, Address to, Encodable message, boolean byStream);

        /** Gives this node a new generation. */
        void renew();

        void publish(Event event);

        void answer(long id, Object result);

        void refuse(long id, String reason);
    }

    /** Passes inputs to one protocol, performs its effects, and remembers its digest and deadline. */
    private final class Runner<M extends Encodable, C> {
        final int number; // of the protocol on the wire
        final Function<ByteBuffer, M> decoder; // reads one message, which fills the buffer
        final Protocol<M, C> protocol;
        private final Class<M> messages;
        private final Class<C> commands;
        boolean hadInput = true;
        long nextDeadlineNanos;
        int digest;

        Runner(
                int number,
                Class<M> messages,
                Class<C> commands,
                Function<ByteBuffer, M> decoder,
                Protocol<M, C> protocol) {
            this.number = number;
            this.messages = messages;
            this.commands = commands;
            this.decoder = decoder;
            this.protocol = protocol;
        }

        void received(Address from, Encodable message, Surroundings node) {
            give(new Input.Received<>(from, messages.cast(message)), node);
        }

        boolean commanded(long id, Command command, Surroundings node) {
            if (!commands.isInstance(command)) return false;
            give(new Input.CommandReceived<>(id, commands.cast(command)), node);
            return true;
        }

        void give(Input<M, C> input, Surroundings node) {
            hadInput = true;
            stale = true;
            nowNanos = node.nowNanos();
            List<Effect<M>> effects = new ArrayList<>(); // new each time: an effect may cause the next input
            protocol.handle(input, node, effects);
            for (int i = 0; i < effects.size(); i++) {
                switch (effects.get(i)) {
                    case Effect.Send<M>(Address to, M message, boolean byStream) -> {
                        if (!node.send(number, to, message, byStream)) give(new Input.StreamFailed<>(to), node);
                    }
                    case Effect.Broadcast<M>(M message) ->
                        relays.give(new Input.CommandReceived<>(0, new TreeBroadcast.SendToAll(number, message)), node);
                    case Effect.NewGeneration<M>() -> node.renew();
                    case Effect.Publish<M>(Event event) -> node.publish(event);
                    case Effect.Complete<M>(long id, Object result) -> node.answer(id, result);
                    case Effect.Reject<M>(long id, String reason) -> node.refuse(id, reason);
                }
            }
        }

        void refresh() {
            hadInput = false;
            nextDeadlineNanos = protocol.nextDeadlineNanos();
            // The number makes protocols with equal digests differ, so that they do not cancel each other.
            digest = protocol.digest(nowNanos) * (0x9E37_79B1 + 2 * number);
        }
    }

    private static final long HEARTBEAT_NANOS = 60_000_000_000L;
    static final int FIRST_NUMBER = 32; // smaller ones belong to membership

    /** All numbers are smaller. */
    static final int MOST = 48;

    private final Runner<?, ?>[] all;
    private final Runner<TopicMessage, TopicCommand> topics;
    private final Runner<StateMessage, StateCommand> state;
    private final Runner<CoordinateMessage, CoordinateCommand> coordinates;
    private final Runner<TreeBroadcast.Message, TreeBroadcast.SendToAll> relays;
    private final @Nullable Runner<?, ?>[] byNumber = new Runner<?, ?>[MOST - FIRST_NUMBER];
    private long nowNanos; // of the latest input
    private boolean stale = true; // whether digest and deadline may have changed
    private long nextDeadlineNanos;
    private int digest;

    /** Each protocol has its own random generator, so that a new protocol does not change the draws of the others. */
    ProtocolDispatcher(NodeSettings settings, SplittableGenerator random) {
        long gossipNanos = settings.membership().gossipIntervalNanos();
        ProtocolSettings parts = settings.protocols();
        TopicSettings trees = new TopicSettings(
                Math.max(2_000_000, gossipNanos / 100),
                parts.topicBufferBytes(),
                parts.historyNanos(),
                settings.membership().partialView());
        long period = settings.rumors().intervalNanos();
        // Probes already reveal differences, so the heartbeat is only a fallback.
        StateSettings times = new StateSettings(period, Math.max(HEARTBEAT_NANOS, period), parts.stateBytesPerSecond());
        RumorProtocol rumors = new RumorProtocol(settings.rumors(), parts.historyNanos(), random.split());
        Aggregator aggregates = new Aggregator(random.split());
        QueryProtocol queries = new QueryProtocol(gossipNanos, random.split());
        CoordinateProtocol places = new CoordinateProtocol(random.split());
        StateReplica state = new StateReplica(settings.name(), settings.generation(), times, random.split());
        if (parts.persistState()) state.enablePersistence();
        InitialSync caughtUp = new InitialSync(this::marks, this::has);
        topics = new Runner<>(
                40,
                TopicMessage.class,
                TopicCommand.class,
                TopicMessage::decode,
                new TopicProtocol(settings.name(), settings.generation(), trees));
        this.state = new Runner<>(33, StateMessage.class, StateCommand.class, StateMessage::decode, state);
        coordinates =
                new Runner<>(43, CoordinateMessage.class, CoordinateCommand.class, CoordinateMessage::decode, places);
        relays = new Runner<>(
                TreeBroadcast.NUMBER,
                TreeBroadcast.Message.class,
                TreeBroadcast.SendToAll.class,
                body -> TreeBroadcast.Message.decode(body, this::decode),
                new TreeBroadcast(parts.stateBytesPerSecond(), settings.keys() == null));
        all = new Runner<?, ?>[] {
            new Runner<>(32, RumorMessage.class, PublishRumor.class, RumorMessage::decode, rumors),
            new Runner<>(36, AggregateMessage.class, AggregateCommand.class, AggregateMessage::decode, aggregates),
            topics,
            new Runner<>(42, QueryMessage.class, QueryCommand.class, QueryMessage::decode, queries),
            coordinates,
            new Runner<>(45, RpcMessage.class, RpcCommand.class, RpcMessage::decode, new RpcProtocol()),
            this.state,
            relays,
            new Runner<>(47, InitialSync.Message.class, InitialSync.Await.class, InitialSync.Message::decode, caughtUp)
        };
        for (Runner<?, ?> each : all) byNumber[each.number - FIRST_NUMBER] = each;
    }

    private @Nullable Runner<?, ?> find(int number) {
        int place = number - FIRST_NUMBER;
        return place < 0 || place >= byNumber.length ? null : byNumber[place];
    }

    /** Whether a protocol has this number. Other numbers belong to membership or are unknown. */
    boolean hasProtocol(int number) {
        return find(number) != null;
    }

    /** Decodes a message of the protocol {@code number}. */
    Encodable decode(int number, ByteBuffer body) {
        Runner<?, ?> runner = find(number);
        if (runner == null) throw new MalformedPacketException(Reason.BAD_VALUE, body.position());
        return runner.decoder.apply(body);
    }

    /** The same bytes by the name of the protocol: {@code topic}, {@code state} and so on. */
    SortedMap<String, Long> byName(long[] bytes) {
        SortedMap<String, Long> named = new TreeMap<>(Map.of("membership", bytes[0]));
        for (Runner<?, ?> each : all) {
            Class<?> around = each.messages.getEnclosingClass();
            String name =
                    around == null ? each.messages.getSimpleName().replace("Message", "") : around.getSimpleName();
            named.put(name.toLowerCase(Locale.ROOT), bytes[each.number]);
        }
        return named;
    }

    private List<InitialSync.Had> marks() {
        List<InitialSync.Had> marks = new ArrayList<>();
        for (Runner<?, ?> each : all)
            for (SequenceRange mark : each.protocol.syncRanges()) marks.add(new InitialSync.Had(each.number, mark));
        return marks;
    }

    private boolean has(InitialSync.Had had) {
        Runner<?, ?> runner = find(had.number());
        return runner == null || runner.protocol.contains(had.mark());
    }

    /** The protocol of this class. */
    <P extends Protocol<?, ?>> P get(Class<P> type) {
        for (Runner<?, ?> each : all) if (type.isInstance(each.protocol)) return type.cast(each.protocol);
        throw new IllegalArgumentException("no protocol " + type);
    }

    void received(int number, Address from, Encodable message, Surroundings node) {
        Runner<?, ?> runner = find(number);
        if (runner == null) throw new IllegalArgumentException("no protocol " + number);
        runner.received(from, message, node);
        if (message instanceof TreeBroadcast.Message(Address origin, long length, int inner, Encodable relayed))
            received(inner, origin, relayed, node);
    }

    /** Passes a command to its protocol. Returns false if there is none. */
    boolean commanded(long id, Command command, Surroundings node) {
        for (Runner<?, ?> each : all) if (each.commanded(id, command, node)) return true;
        return false;
    }

    void tick(Surroundings node) {
        if (nextDeadlineNanos() > node.nowNanos()) return;
        for (Runner<?, ?> each : all)
            if (each.nextDeadlineNanos <= node.nowNanos()) each.give(new Input.Tick<>(), node);
    }

    void slept(long nanos, Surroundings node) {
        for (Runner<?, ?> each : all) each.give(new Input.ClockJumped<>(nanos), node);
    }

    /** The node has handled an input. Messages that waited only for its end leave now, without another wakeup. */
    void send(Surroundings node) {
        if (topics.protocol.nextDeadlineNanos() <= node.nowNanos()) tick(topics, node);
        if (relays.protocol.nextDeadlineNanos() <= node.nowNanos()) tick(relays, node);
    }

    private void tick(Runner<?, ?> runner, Surroundings node) {
        runner.give(new Input.Tick<>(), node);
    }

    void memberChanged(MembershipEvent event, Surroundings node) {
        // A storm of joins is the most frequent kind of change. Only these two protocols follow it at once.
        boolean isJoin = event instanceof MembershipEvent.MemberChanged change && change.before() == null;
        for (Runner<?, ?> each : all)
            if (!isJoin || each == topics || each == state) each.give(new Input.MembershipChanged<>(event), node);
    }

    void differs(Address peer, Surroundings node) {
        for (Runner<?, ?> each : all) each.give(new Input.DigestMismatch<>(peer), node);
    }

    void broken(Address peer, Surroundings node) {
        for (Runner<?, ?> each : all) each.give(new Input.StreamFailed<>(peer), node);
    }

    void probing(Address peer, Surroundings node) {
        coordinates.give(new Input.BeforeProbe<>(peer), node);
    }

    void measured(Member member, long roundTripNanos, Surroundings node) {
        coordinates.give(new Input.RttMeasured<>(member, roundTripNanos), node);
        topics.give(new Input.RttMeasured<>(member, roundTripNanos), node);
    }

    long nextDeadlineNanos() {
        refresh();
        return nextDeadlineNanos;
    }

    /** A digest over all protocols. A protocol without any state does not change it. */
    int digest() {
        refresh();
        return digest;
    }

    private void refresh() {
        if (!stale) return;
        stale = false;
        nextDeadlineNanos = Long.MAX_VALUE;
        digest = 0;
        for (Runner<?, ?> each : all) {
            if (each.hadInput) each.refresh();
            nextDeadlineNanos = Math.min(nextDeadlineNanos, each.nextDeadlineNanos);
            digest ^= each.digest;
        }
    }
}
