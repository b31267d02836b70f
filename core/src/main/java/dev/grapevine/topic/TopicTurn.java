package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.Timers;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.wire.Fields;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The common context of the parts of {@link TopicProtocol}: settings, timers, sources and peers, and the time and effects of
 * the present input.
 */
final class TopicTurn {
    private static final long MAX_SLOWNESS_NANOS = 2_000_000_000L;
    private static final int MOST_STRETCHES = 5; // late on more hops, a message is requested too early
    private static final long SPAN_NANOS = 10_000_000_000L;
    private static final long WAKING_NANOS = 1_000_000_000L;
    static final int WITNESSES = 3;
    static final long SWEEP_NANOS = 1_000_000_000L; // shortest time between two sweeps
    private static final int MOST_PAUSES = 4; // between two packets of a flow
    private static final int LEAST_WINDOW = 40; // more than a child may leave unconfirmed

    sealed interface Timer {
        record Retry(Address peer) implements Timer {}

        /** Tell a member of sources with messages since then; the next time after {@code waitNanos}. */
        record Remind(String member, long sinceNanos, long waitNanos) implements Timer {}
    }

    /** Names a message. As a timer, it says when to request the message. */
    record Id(long source, long sequence) implements Timer {}

    /** The timers that a node has once. */
    enum Every implements Timer {
        FLUSH_ACKS,
        FLUSH_LAZY,
        SWEEP,
        PUMP,
        COMPARE
    }

    final String self;
    final TopicSettings settings;
    final Timers<Timer> timers = new Timers<>();
    final LinkedHashMap<Long, Feed> feeds = new LinkedHashMap<>(); // least recently used first
    final Set<Address> neighbors = new LinkedHashSet<>();
    final Map<Address, PeerLink> peers = new LinkedHashMap<>();
    long nowNanos;
    long generation; // of what this node publishes from now on
    int view = 1;
    long forgottenNanos = Long.MIN_VALUE / 2; // sources with no message since then may be forgotten, for lack of memory
    long linkedNanos = Long.MAX_VALUE; // when this node got its first neighbour
    long outboxNanos = Long.MAX_VALUE; // when the next messages may leave
    List<Effect<TopicMessage>> effects = List.of();

    // Counts since the start.
    long published;
    long delivered;
    long payloadsSent;
    long payloadsReceived;
    long controlSent;
    long lost;

    private final Fields measure = Fields.sizer();
    private long wokeNanos = Long.MIN_VALUE / 2;
    private long waitedNanos;
    private @Nullable ProtocolContext moment;

    TopicTurn(String self, long generation, TopicSettings settings) {
        this.self = self;
        this.generation = Math.max(1, generation);
        this.settings = settings;
    }

    void begin(ProtocolContext moment, List<Effect<TopicMessage>> effects) {
        this.moment = moment;
        this.effects = effects;
        nowNanos = moment.nowNanos();
    }

    /** This node did nothing for {@code nanos}. What is handled in the next second may have waited all that time. */
    void woke(long nanos) {
        wokeNanos = nowNanos;
        waitedNanos = nanos;
    }

    /** When a message was published that is {@code ageMillis} old by its sender. */
    long bornNanos(int ageMillis) {
        return nowNanos - ageMillis * 1_000_000L - (nowNanos - wokeNanos < WAKING_NANOS ? waitedNanos : 0);
    }

    ProtocolContext moment() {
        if (moment == null) throw new IllegalStateException("no input is handled");
        return moment;
    }

    /** Whether only this process publishes there. The sources of an earlier process are treated like those of other nodes. */
    boolean isOwn(PublisherId source) {
        return source.origin().equals(self) && source.generation() >= generation;
    }

    /** How many members must lack a message before this node calls it lost. */
    int witnesses() {
        return Math.clamp(view - 1, 1, WITNESSES);
    }

    /** Sets a timer, or moves it if it is set for later. */
    void setNoLater(Timer timer, long deadlineNanos) {
        if (deadlineNanos < timers.deadlineNanos(timer)) timers.set(timer, deadlineNanos);
    }

    void setIfUnset(Timer timer, long deadlineNanos) {
        if (!timers.isSet(timer)) timers.set(timer, deadlineNanos);
    }

    int ageMillis(long sinceNanos) {
        return Math.clamp((nowNanos - sinceNanos) / 1_000_000, 0, Integer.MAX_VALUE);
    }

    PeerLink peer(Address address) {
        PeerLink known = peers.get(address);
        if (known != null) return known;
        setNoLater(Every.SWEEP, nowNanos + SWEEP_NANOS); // which forgets it, unless it is a neighbour
        PeerLink link = new PeerLink(address);
        peers.put(address, link);
        return link;
    }

    /** The newest round trip to a neighbour; {@link Long#MAX_VALUE} if none is known. */
    long distanceNanos(Address peer) {
        PeerLink link = peers.get(peer);
        return link == null ? Long.MAX_VALUE : link.distanceNanos;
    }

    // ---- effects

    /**
     * Sends a message by datagram if it fits, else by stream. Messages about contents always go by stream, since a lost
     * request would cost seconds. Other messages leave with the next tick, so that those of one input share a packet. A
     * pushed payload waits a moment longer if another packet has just left for that peer, and in a flow of messages up to
     * four times as long. Comparisons do not wait, so that they share the packet that answers a probe.
     */
    void send(Address to, TopicMessage message) {
        int size = measure.sizeOf(message);
        boolean isPushed = message instanceof TopicMessage.Payload payload && !payload.asked();
        if (message instanceof TopicMessage.Payload) payloadsSent++;
        else controlSent++;
        boolean compares = message instanceof TopicMessage.Compare || message instanceof TopicMessage.Tops;
        if (compares || size > moment().maxDatagramBytes() || message instanceof TopicMessage.Transfer) {
            effects.add(new Effect.Send<>(to, message, !compares));
            return;
        }
        PeerLink link = peer(to);
        if (link.outboxBytes + size > moment().maxDatagramBytes()) flush(link); // a full packet need not wait
        if (link.outbox.isEmpty()) link.isFlow = isPushed && nowNanos < link.nextPacketNanos;
        link.put(message, size);
        if (!isPushed) link.nextPacketNanos = Math.min(link.nextPacketNanos, nowNanos);
        outboxNanos = Math.min(outboxNanos, Math.max(nowNanos, link.nextPacketNanos));
    }

    /** Sends entries in messages of at most {@code most} each. */
    <T> void send(Address to, List<T> entries, int most, Function<List<T>, TopicMessage> message) {
        for (int i = 0; i < entries.size(); i += most)
            send(to, message.apply(entries.subList(i, Math.min(i + most, entries.size()))));
    }

    private void flush(PeerLink link) {
        for (TopicMessage message : link.outbox) effects.add(new Effect.Send<>(link.address, message));
        link.outbox.clear();
        link.outboxBytes = 0;
        long shortest = settings.packetNanos() + slownessNanos / 4;
        link.pauseNanos = link.isFlow
                ? Math.max(shortest, Math.min(2 * link.pauseNanos, MOST_PAUSES * settings.packetNanos()))
                : shortest;
        link.nextPacketNanos = nowNanos + link.pauseNanos;
    }

    /** Sends what has waited long enough. */
    void flush() {
        if (nowNanos < outboxNanos) return;
        outboxNanos = Long.MAX_VALUE;
        for (PeerLink link : peers.values()) {
            if (link.outbox.isEmpty()) continue;
            if (nowNanos >= link.nextPacketNanos) flush(link);
            else outboxNanos = Math.min(outboxNanos, link.nextPacketNanos);
        }
    }

    void publish(Event event) {
        effects.add(new Effect.Publish<>(event));
    }

    // ---- delays

    /**
     * The present delay of this node and its links beyond the settings, nanoseconds; about three of four confirmations
     * are faster. All timeouts grow by it, so that on a busy machine late messages are not taken for lost and sent
     * again.
     */
    private long slownessNanos;

    // The shortest delay of this time span and the one before. It is caused by distance, not by load.
    private long leastNanos = MAX_SLOWNESS_NANOS;
    private long leastBeforeNanos = MAX_SLOWNESS_NANOS;
    private long spanNanos = Long.MIN_VALUE;

    /** Measures the time to a confirmation, or the delay of a timer. */
    void measured(long nanos) {
        long extraNanos = Math.clamp(nanos - settings.ackNanos(), 0, MAX_SLOWNESS_NANOS);
        if (spanNanos == Long.MIN_VALUE || nowNanos - spanNanos > SPAN_NANOS) {
            spanNanos = nowNanos;
            leastBeforeNanos = leastNanos;
            leastNanos = MAX_SLOWNESS_NANOS;
        }
        leastNanos = Math.min(leastNanos, extraNanos);
        long step = (slownessNanos + settings.ackNanos() / 8) / 16 + 1;
        slownessNanos = extraNanos > slownessNanos
                ? Math.min(extraNanos, slownessNanos + 3 * step)
                : Math.max(extraNanos, slownessNanos - step);
    }

    /**
     * How many of {@code most} messages may be on their way now. If a confirmation takes longer than the distance
     * explains, messages wait in queues, and more of them would only wait longer (after TCP Vegas, Brakmo and Peterson
     * 1995).
     */
    int congested(int most) {
        long queued = Math.max(0, slownessNanos - Math.min(leastNanos, leastBeforeNanos));
        return (int)
                Math.max(Math.min(most, LEAST_WINDOW), most * settings.ackNanos() / (settings.ackNanos() + queued));
    }

    /** {@code nanos} plus the present delay. */
    long withDelay(long nanos) {
        return nanos + slownessNanos;
    }

    /** A timeout of {@code nanos}, extended by the present delay. */
    long stretched(long nanos) {
        return nanos + slownessNanos * Math.clamp(nanos / (2 * settings.ackNanos()), 1, MOST_STRETCHES);
    }
}
