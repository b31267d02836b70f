package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.Backoff;
import dev.grapevine.internal.Timers;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.wire.Fields;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * State shared by the components of {@link TopicProtocol}: settings, timers, logs, peers, and the time and effects of
 * the current input.
 */
final class TopicContext {
    private static final long MAX_DELAY_NANOS = 2_000_000_000L; // its largest multiple is the cut-off time
    private static final int MAX_DELAY_MULTIPLE =
            5; // upper limit on the multiple of the delay that is added to a timeout
    // A choice: ample to read what the sockets have buffered. New messages look old meanwhile.
    static final long RESUME_NANOS = 1_000_000_000L;
    private static final int PROBES_KEPT = 16;
    static final int LOSS_CONFIRMATIONS = 3;
    // The shortest time between two sweeps, which is the shortest retention.
    static final long SWEEP_NANOS = 1_000_000_000L;

    sealed interface Timer {
        record Retry(Address peer) implements Timer {}

        /** Probes the neighbors that hold a publisher back. */
        record Probe(long publisher) implements Timer {}

        /** Continues the repair of incomplete batches. */
        record Backfill(long publisher) implements Timer {}

        /** Ends the wait for the topics of lost messages. */
        record Attribute(TopicSequences sequences) implements Timer {}

        /** Reminds a member of publishers with messages since {@code sinceNanos}; repeats after {@code waitNanos}. */
        record Remind(String member, long sinceNanos, long waitNanos) implements Timer {}
    }

    /** Identifies a batch. As a timer, it fires when the batch should be requested. */
    record BatchId(long publisher, long number) implements Timer {}

    /** The timers that exist once per node. */
    enum Task implements Timer {
        FLUSH_ACKS,
        FLUSH_LAZY,
        FLUSH_INTERESTS,
        REPORT_TRANSIT,
        REPORT_EVICTIONS,
        SWEEP,
        DRAIN,
        COMPARE,
        CHECK_CHILDREN
    }

    final String self;
    final TopicSettings settings;
    final Limits limits;
    /** How far beyond a gap batches are accepted. This bounds memory if a batch never arrives. */
    final int maxAhead;
    /** The reordering window of best-effort batches. */
    final int reorderWindow;
    /** The most unacked batches on one link. */
    final int windowBatches;
    /** The batches that one step of catching up asks for. */
    final int batchesPerRequest;
    /** At this many unacked batches, further ones go reliably: unlike UDP, that has congestion control. */
    final int maxUnreliable;

    final Topology topology;
    final Timers<Timer> timers = new Timers<>();
    final LinkedHashMap<Long, PublisherLog> logs = new LinkedHashMap<>(); // least recently used first
    final Set<Address> neighbors = new LinkedHashSet<>();
    final Map<Address, PeerLink> peers = new LinkedHashMap<>();
    long nowNanos;
    long generation; // of the messages that this node publishes from now on
    int liveMembers = 1;
    TopicFilter subscribed = TopicFilter.ALL;
    int trackedTopics; // in the TopicSequences of all logs
    long progress; // grows whenever batches arrive or are given up
    long evictedBeforeNanos = Long.MIN_VALUE / 2; // logs idle since before then may have been evicted
    long joinedNanos = Long.MAX_VALUE; // when this node got its first neighbor
    long outboxNanos = Long.MAX_VALUE; // since when messages wait for the end of the input
    List<Effect<TopicMessage>> effects = List.of();

    // Cumulative counts. Those of payloads count the messages in them.
    long published;
    long delivered;
    long payloadsSent;
    long payloadsReceived;
    long controlSent;
    long lost;

    private final Fields sizer = Fields.sizer();
    private long resumedNanos = Long.MIN_VALUE / 2;
    private long pauseNanos;
    private @Nullable ProtocolContext node;

    TopicContext(String self, long generation, TopicSettings settings) {
        this.self = self;
        this.generation = Math.max(1, generation);
        this.settings = settings;
        limits = settings.limits();
        maxAhead = limits.get(Limit.BATCHES_AHEAD);
        reorderWindow = maxAhead / 8;
        windowBatches = Math.min(limits.get(Limit.BATCHES_IN_FLIGHT), maxAhead / 16);
        // A larger request would be told that there is more, and be repeated at once.
        int served = Math.min(limits.get(Limit.BATCHES_SERVED), maxAhead / 16);
        batchesPerRequest = Math.min(limits.get(Limit.BATCHES_PER_REQUEST), served);
        maxUnreliable = Math.ceilDiv(windowBatches, 8);
        topology = Topology.of(self, settings);
    }

    void begin(ProtocolContext node, List<Effect<TopicMessage>> effects) {
        this.node = node;
        this.effects = effects;
        nowNanos = node.nowNanos();
    }

    /** Records a pause of {@code nanos}. Messages handled in the next second may have been queued for all of it. */
    void onResume(long nanos) {
        // Working off the backlog often causes further pauses. They do not count towards that second.
        if (nanos < pauseNanos && nowNanos - nanos - resumedNanos < RESUME_NANOS) {
            resumedNanos = Math.min(nowNanos, resumedNanos + nanos); // a suspend takes no monotonic time
        } else {
            resumedNanos = nowNanos;
            pauseNanos = nanos;
        }
    }

    /** Converts the age that a sender reports into a publication time on this node's clock. */
    long publishedNanos(int ageMillis) {
        return nowNanos - ageMillis * 1_000_000L - maxQueuedNanos();
    }

    /** Returns how long the message being handled may have waited in a socket. */
    long maxQueuedNanos() {
        return nowNanos - resumedNanos < RESUME_NANOS ? pauseNanos : 0;
    }

    ProtocolContext node() {
        if (node == null) throw new IllegalStateException("not handling an input");
        return node;
    }

    /** Returns whether this process is the publisher. Earlier processes of this node count as remote, whatever their clocks said. */
    boolean isLocal(PublisherId publisher) {
        return publisher.origin().equals(self) && publisher.generation() == generation;
    }

    /** Returns how many members must lack a message before it is reported as lost. */
    int requiredLossConfirmations() {
        return Math.clamp(liveMembers - 1, 1, LOSS_CONFIRMATIONS);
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
        PeerLink existing = peers.get(address);
        if (existing != null) return existing;
        setNoLater(Task.SWEEP, nowNanos + SWEEP_NANOS); // the sweep removes the link unless the peer is a neighbor
        PeerLink link = new PeerLink(this, address);
        peers.put(address, link);
        return link;
    }

    /** Returns the latest RTT to a neighbor; {@link Long#MAX_VALUE} if none is known. */
    long rttNanos(Address peer) {
        PeerLink link = peers.get(peer);
        return link == null ? Long.MAX_VALUE : link.rttNanos;
    }

    // ---- effects

    /** Sends a message, with best effort if it fits a packet. */
    void send(Address to, TopicMessage message) {
        send(to, message, false);
    }

    /**
     * Sends a message. Small messages
     * wait for the end of the node's input, so that those to one peer share a packet; those of anti-entropy do not, so
     * that they share the packet of a probe's ack.
     *
     * @return whether it goes reliably
     */
    boolean send(Address to, TopicMessage message, boolean reliably) {
        if (message instanceof TopicMessage.Payload payload)
            payloadsSent += payload.batch().runs().presentCount();
        else controlSent++;
        if (message instanceof TopicMessage.Compare || message instanceof TopicMessage.Watermarks) {
            effects.add(new Effect.Send<>(to, message));
            return false;
        }
        if (reliably || sizer.sizeOf(message) > node().maxDatagramBytes()) {
            PeerLink link = peers.get(to);
            if (link != null) link.flushTo(effects); // keeps the order
            effects.add(new Effect.Send<>(to, message, true));
            return true;
        }
        peer(to).put(message);
        outboxNanos = nowNanos;
        return false;
    }

    /** Sends entries in messages of at most {@code batchSize} each. */
    <T> void send(Address to, List<T> entries, int batchSize, Function<List<T>, TopicMessage> message) {
        for (int i = 0; i < entries.size(); i += batchSize)
            send(to, message.apply(entries.subList(i, Math.min(i + batchSize, entries.size()))));
    }

    /** Sends the small messages that wait. */
    void flush() {
        if (outboxNanos == Long.MAX_VALUE) return;
        outboxNanos = Long.MAX_VALUE;
        for (PeerLink link : peers.values()) link.flushTo(effects);
    }

    void publish(Event event) {
        effects.add(new Effect.Publish<>(event));
    }

    /** Reports lost messages, if this node subscribes to their topic. */
    void publishLost(PublisherId publisher, String topic, long first, long last, long publishedNanos) {
        if (!subscribed.contains(TopicFilter.bucket(topic))) return;
        lost += last - first + 1;
        publish(new TopicEvent.Lost(publisher, topic, first, last, publishedNanos));
    }

    // ---- adaptive timeouts

    /**
     * The estimated 75th percentile of the delay beyond the configured RTT. All timeouts grow by it, so that a busy
     * host does not cause spurious retransmissions.
     */
    private long delayNanos;

    /**
     * The least delay to assume, by the 75th percentile of the latest probes. Acks alone teach a long round trip slowly, since
     * those that come after a timeout do not count.
     */
    private long minDelayNanos;

    private final long[] probedNanos = new long[PROBES_KEPT];
    private long probes;

    /** Adds the round trip of a probe of any member. */
    void addRoundTrip(long nanos) {
        probedNanos[(int) (probes++ % PROBES_KEPT)] = nanos;
        long[] sorted = Arrays.copyOf(probedNanos, (int) Math.min(probes, PROBES_KEPT));
        Arrays.sort(sorted);
        int rank = 3 * sorted.length / 4; // rounded down, so that one slow probe never counts
        minDelayNanos = rank == 0 ? 0 : Math.clamp(sorted[rank - 1] - settings.roundTripNanos(), 0, MAX_DELAY_NANOS);
    }

    /** Adds a delay sample: the time to an ack, or the lateness of a timer. */
    void addDelaySample(long nanos) {
        long extraNanos = Math.clamp(nanos - settings.ackDelayNanos(), 0, MAX_DELAY_NANOS);
        long step = (delayNanos + settings.ackDelayNanos() / 8) / 16 + 1;
        delayNanos = extraNanos > delayNanos
                ? Math.min(extraNanos, delayNanos + 3 * step)
                : Math.max(extraNanos, delayNanos - step);
    }

    /** Returns {@code nanos} plus the current delay. */
    long withDelay(long nanos) {
        return nanos + Math.max(delayNanos, minDelayNanos);
    }

    /** Returns a timeout of {@code nanos}, extended by a multiple of the current delay. */
    long adaptiveTimeout(long nanos) {
        return nanos + withDelay(0) * Math.clamp(nanos / (2 * settings.ackDelayNanos()), 1, MAX_DELAY_MULTIPLE);
    }

    /** Returns an {@linkplain #adaptiveTimeout adaptive timeout} with backoff, up to 16 times its length. */
    long retryTimeout(long nanos, int retries) {
        long timeoutNanos = adaptiveTimeout(nanos);
        return Backoff.delay(timeoutNanos, retries, 16 * timeoutNanos);
    }
}
