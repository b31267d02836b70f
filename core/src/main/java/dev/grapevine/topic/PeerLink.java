package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.topic.TopicMessage.Want;
import dev.grapevine.topic.TopicTurn.Id;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The messages on their way to one peer, and those that wait to be sent to it. */
final class PeerLink {
    private static final int MAX_SERVED = 256;

    /** A pushed message without a confirmation. */
    static final class Flight {
        final long source;
        final long sequence;
        final int bytes;
        final long sentNanos;
        long dueNanos;
        int tries;
        boolean isRepeated; // the time to its confirmation does not measure the delay

        Flight(long source, long sequence, int bytes, long sentNanos, long dueNanos) {
            this.source = source;
            this.sequence = sequence;
            this.bytes = bytes;
            this.sentNanos = sentNanos;
            this.dueNanos = dueNanos;
        }
    }

    /** Messages of one source to announce: {@code count} of {@code first..last}. */
    static final class Run {
        final Feed feed;
        long first;
        long last;
        int count;
        int hops; // of the newest one

        Run(Feed feed, long sequence) {
            this.feed = feed;
            first = sequence;
            last = sequence;
        }
    }

    final Address address;
    final List<TopicMessage> outbox = new ArrayList<>(); // they share the next packet
    int outboxBytes;
    long nextPacketNanos = Long.MIN_VALUE; // when it may leave
    long pauseNanos; // between the last packet and that moment
    boolean isFlow; // the first message in the outbox came before that moment
    final List<Flight> flights = new ArrayList<>();
    final Set<Feed> acksDue = new LinkedHashSet<>(); // sources to confirm
    final List<Run> lazy = new ArrayList<>(); // to be announced
    boolean lazyWaits; // the peer may announce the same first
    long bytesInFlight;
    long ackedNanos = Long.MIN_VALUE / 2; // when the peer last confirmed something
    long retryNanos = Long.MAX_VALUE; // when to ask for missing confirmations
    int unconfirmed; // best-effort messages received from it since the last confirmation
    int unacked; // the same for the other ones
    int ackWaits; // how often the next confirmation was put off
    long distanceNanos = Long.MAX_VALUE; // the newest round trip

    /** Whether the peer confirms too little. It then receives announcements and requests messages at its own pace. */
    boolean lagging;

    private final LinkedHashMap<Id, Long> served = new LinkedHashMap<>(); // when it received requested messages
    private long servedBytes;
    private long servedSinceNanos = Long.MIN_VALUE;

    PeerLink(Address address) {
        this.address = address;
    }

    /** Adds a message to the next packet, and joins requests for consecutive messages. */
    void put(TopicMessage message, int size) {
        outboxBytes += size + 3; // with its type and length
        if (message instanceof Want want
                && !outbox.isEmpty()
                && outbox.getLast() instanceof Want before
                && before.source() == want.source()
                && before.graft() == want.graft()
                && before.last() + 1 == want.first()) {
            outbox.removeLast();
            message = new Want(want.source(), before.first(), want.last(), want.graft());
        }
        outbox.add(message);
    }

    // ---- pushed

    void push(Flight flight) {
        flights.add(flight);
        bytesInFlight += flight.bytes;
    }

    /** Counts messages {@code first..last} as arrived or lost. */
    void settled(long source, long first, long last) {
        if (flights.isEmpty()) return;
        int left = 0;
        for (Flight flight : flights) {
            if (flight.source == source && flight.sequence >= first && flight.sequence <= last)
                bytesInFlight -= flight.bytes;
            else flights.set(left++, flight);
        }
        flights.subList(left, flights.size()).clear();
        if (flights.isEmpty()) lagging = false;
    }

    /** The newest push of {@code first..last} without a confirmation. */
    @Nullable
    Flight newest(long source, long first, long last) {
        for (Flight flight : flights.reversed())
            if (flight.source == source && flight.sequence >= first && flight.sequence <= last) return flight;
        return null;
    }

    // ---- requested

    void served(long source, long sequence, long nowNanos) {
        served.putLast(new Id(source, sequence), nowNanos);
        if (served.size() > MAX_SERVED) served.pollFirstEntry();
    }

    void servedNothing() {
        served.clear();
    }

    boolean wasServed(long source, long sequence, long sinceNanos) {
        return served.getOrDefault(new Id(source, sequence), Long.MIN_VALUE) > sinceNanos;
    }

    /** Whether {@code bytes} more may be served, within {@code budget} per {@code periodNanos}. */
    boolean mayServe(int bytes, long budget, long periodNanos, long nowNanos) {
        if (servedSinceNanos == Long.MIN_VALUE || nowNanos - servedSinceNanos >= periodNanos) {
            servedSinceNanos = nowNanos;
            servedBytes = 0;
        }
        if (servedBytes > 0 && servedBytes + bytes > budget) return false;
        servedBytes += bytes;
        return true;
    }

    boolean isIdle() {
        return outbox.isEmpty() && flights.isEmpty() && acksDue.isEmpty() && lazy.isEmpty();
    }
}
