package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.topic.TopicContext.MessageId;
import dev.grapevine.topic.TopicMessage.Want;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Send state for one peer: messages in flight and messages waiting to be sent. */
final class PeerLink {
    private static final int MAX_SERVED = 256;

    /** A pushed message that has not been acked. */
    static final class InFlight {
        final long publisher;
        final long sequence;
        final int bytes;
        final long sentNanos;
        long dueNanos;
        int attempts;
        boolean retransmitted; // if set, its ack is not used as an RTT sample (Karn's algorithm)

        InFlight(long publisher, long sequence, int bytes, long sentNanos, long dueNanos) {
            this.publisher = publisher;
            this.sequence = sequence;
            this.bytes = bytes;
            this.sentNanos = sentNanos;
            this.dueNanos = dueNanos;
        }
    }

    /** A pending announcement of one publisher's messages: {@code count} of {@code first..last}. */
    static final class LazyRange {
        final PublisherLog log;
        long first;
        long last;
        int count;
        int hops; // hop count of the newest message

        LazyRange(PublisherLog log, long sequence) {
            this.log = log;
            first = sequence;
            last = sequence;
        }
    }

    final Address address;
    final List<TopicMessage> outbox = new ArrayList<>(); // messages for the next packet
    int outboxBytes;
    long nextPacketNanos = Long.MIN_VALUE; // earliest time of the next packet
    long pacingNanos; // current pacing delay between packets
    boolean isBursting; // the outbox started filling during that delay
    final List<InFlight> inFlight = new ArrayList<>();
    final Set<PublisherLog> acksDue = new LinkedHashSet<>(); // logs to ack
    final List<LazyRange> lazyAnnouncements = new ArrayList<>(); // to be announced
    boolean lazyDeferred; // deferred once, because the peer may announce the same messages first
    long bytesInFlight;
    long ackedNanos = Long.MIN_VALUE / 2; // when the peer last acked
    long retryNanos = Long.MAX_VALUE; // when to ask for overdue acks
    int unackedBestEffort; // best-effort messages received from it since our last ack
    int unackedReliable; // reliable messages received from it since our last ack
    int ackDeferrals; // how often the next ack was deferred
    long rttNanos = Long.MAX_VALUE; // the latest RTT

    /** Whether the peer is a slow consumer. It then gets announcements and pulls messages at its own pace. */
    boolean lagging;

    private final LinkedHashMap<MessageId, Long> served = new LinkedHashMap<>(); // when each requested message was sent
    private long servedBytes;
    private long servedSinceNanos = Long.MIN_VALUE;

    PeerLink(Address address) {
        this.address = address;
    }

    /** Adds a message to the next packet, coalescing requests for consecutive messages. */
    void put(TopicMessage message, int size) {
        outboxBytes += size + 3; // with its type and length
        if (message instanceof Want want
                && !outbox.isEmpty()
                && outbox.getLast() instanceof Want before
                && before.publisher() == want.publisher()
                && before.graft() == want.graft()
                && before.last() + 1 == want.first()) {
            outbox.removeLast();
            message = new Want(want.publisher(), before.first(), want.last(), want.graft());
        }
        outbox.add(message);
    }

    // ---- pushed

    void push(InFlight message) {
        inFlight.add(message);
        bytesInFlight += message.bytes;
    }

    /** Removes messages {@code first..last} from the in-flight window. */
    void release(long publisher, long first, long last) {
        if (inFlight.isEmpty()) return;
        int remaining = 0;
        for (InFlight message : inFlight) {
            if (message.publisher == publisher && message.sequence >= first && message.sequence <= last)
                bytesInFlight -= message.bytes;
            else inFlight.set(remaining++, message);
        }
        inFlight.subList(remaining, inFlight.size()).clear();
        if (inFlight.isEmpty()) lagging = false;
    }

    /** Returns the newest unacked push in {@code first..last}. */
    @Nullable
    InFlight newest(long publisher, long first, long last) {
        for (InFlight message : inFlight.reversed())
            if (message.publisher == publisher && message.sequence >= first && message.sequence <= last) return message;
        return null;
    }

    // ---- requested

    void markServed(long publisher, long sequence, long nowNanos) {
        served.putLast(new MessageId(publisher, sequence), nowNanos);
        if (served.size() > MAX_SERVED) served.pollFirstEntry();
    }

    void clearServed() {
        served.clear();
    }

    boolean wasServed(long publisher, long sequence, long sinceNanos) {
        return served.getOrDefault(new MessageId(publisher, sequence), Long.MIN_VALUE) > sinceNanos;
    }

    /**
     * Returns whether {@code bytes} more fit in the rate limit of {@code budget} per {@code periodNanos}, and charges
     * them if so.
     */
    boolean tryServe(int bytes, long budget, long periodNanos, long nowNanos) {
        if (servedSinceNanos == Long.MIN_VALUE || nowNanos - servedSinceNanos >= periodNanos) {
            servedSinceNanos = nowNanos;
            servedBytes = 0;
        }
        if (servedBytes > 0 && servedBytes + bytes > budget) return false;
        servedBytes += bytes;
        return true;
    }

    boolean isIdle() {
        return outbox.isEmpty() && inFlight.isEmpty() && acksDue.isEmpty() && lazyAnnouncements.isEmpty();
    }
}
