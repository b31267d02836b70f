package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.topic.TopicContext.Timer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Requests a batch again if its copy omits a topic that this node needs: a subscription was newer than the sender knew, or the
 * sender has no more itself. It asks one member after the other, until the batch is complete or none is left.
 */
record Backfill(TopicContext context) {
    private static final int MAX_REQUESTS = 64; // at a time, per log
    private static final int MAX_REQUESTED_BYTES = SendWindow.MAX_BYTES / 2;
    private static final int RANDOM_SOURCES = 16;
    private static final int MAX_TIMEOUTS = 4; // per source, unless it is the publisher

    private record Source(Address address, int timeouts) {}

    /** The repair of one incomplete batch. */
    static final class Request {
        private final PublisherLog.Retained batch;
        private final ArrayDeque<Source> sources = new ArrayDeque<>(0); // the first is being asked
        private boolean hasStarted;
        private boolean lacksPublisher; // it was not in the member list when the sources were chosen
        private long dueNanos;

        private Request(PublisherLog.Retained batch) {
            this.batch = batch;
        }
    }

    /** Returns whether a batch lacks some of these topics and may still get them. If so, {@link #poll} returns it later. */
    boolean awaits(PublisherLog log, PublisherLog.Retained batch, TopicFilter topics) {
        if (batch.isGivenUp || !batch.data.runs().lacks(topics)) return false;
        if (log.incomplete.putIfAbsent(batch.data.number(), new Request(batch)) == null) pollSoon(log);
        return true;
    }

    /** Handles another copy of a batch. */
    void onCopy(PublisherLog log, Address from, Batch copy) {
        Request request = log.incomplete.get(copy.number());
        if (request == null) return;
        Batch held = request.batch.data;
        request.batch.data = new Batch(held.end(), held.runs().merge(copy.runs()));
        onAnswered(log, request, from);
    }

    /** Handles a peer that has evicted the batches up to {@code last}. */
    void onGone(PublisherLog log, Address from, long last) {
        log.incomplete.headMap(last, true).values().stream()
                .limit(MAX_REQUESTS)
                .forEach(request -> onAnswered(log, request, from));
    }

    private void onAnswered(PublisherLog log, Request request, Address from) {
        Source asked = request.sources.peek();
        if (asked != null && asked.address.equals(from)) request.dueNanos = 0;
        request.sources.removeIf(source -> source.address.equals(from));
        pollSoon(log);
    }

    private void pollSoon(PublisherLog log) {
        context.setNoLater(new Timer.Backfill(log.key), context.nowNanos);
    }

    /** Sends the requests that are due. Returns the numbers of the batches that are now complete or given up. */
    List<Long> poll(PublisherLog log) {
        List<Long> ended = new ArrayList<>();
        int requests = 0;
        long bytes = 0;
        for (Request request : log.incomplete.values()) {
            if (requests == MAX_REQUESTS || bytes >= MAX_REQUESTED_BYTES) break;
            Batch data = request.batch.data;
            boolean lacks = data.runs().lacks(log.adoptedFrom != null ? TopicFilter.ALL : context.subscribed);
            if (lacks && (context.nowNanos < request.dueNanos || askNext(log, request, bytes + data.weight()))) {
                requests++;
                bytes += data.weight();
                context.setNoLater(new Timer.Backfill(log.key), request.dueNanos);
            } else {
                request.batch.isGivenUp = lacks;
                ended.add(data.number());
            }
        }
        ended.forEach(log.incomplete::remove);
        return ended;
    }

    /** Returns false if nobody is left to ask. */
    private boolean askNext(PublisherLog log, Request request, long queuedBytes) {
        if (!request.hasStarted) {
            CoverageProbe.BATCH_BACKFILLED.hit();
            request.hasStarted = true;
            request.lacksPublisher = context.node().member(log.publisher.origin()) == null;
            for (Address address : sources(log, request.batch)) request.sources.add(new Source(address, 0));
        } else if (request.dueNanos != 0) {
            Source silent = request.sources.remove();
            if (silent.timeouts < MAX_TIMEOUTS || silent.address.equals(publisher(log, request.batch)))
                request.sources.add(new Source(silent.address, Math.min(silent.timeouts + 1, MAX_TIMEOUTS)));
        }
        Source next = request.sources.peek();
        if (next == null) return awaitsMemberList(log, request);
        long number = request.batch.data.number();
        context.send(next.address, new TopicMessage.Want(log.key, number, number, false));
        long timeoutNanos = context.retryTimeout(context.settings.ackTimeoutNanos(), next.timeouts);
        request.dueNanos = context.nowNanos + timeoutNanos + queuedBytes * PeerLink.NANOS_PER_BYTE;
        return true;
    }

    /** A node that joins can get a batch before the member list, and so before it knows anybody who has the rest. */
    private boolean awaitsMemberList(PublisherLog log, Request request) {
        if (!request.lacksPublisher) return false;
        boolean isListed = context.node().member(log.publisher.origin()) != null;
        if (!isListed && context.nowNanos - request.batch.receivedNanos >= TopicProtocol.CUT_OFF_NANOS) return false;
        request.hasStarted = false;
        request.dueNanos = context.nowNanos
                + context.retryTimeout(context.settings.ackTimeoutNanos(), isListed ? 0 : MAX_TIMEOUTS);
        return true;
    }

    private Set<Address> sources(PublisherLog log, PublisherLog.Retained batch) {
        Set<Address> sources = new LinkedHashSet<>();
        // Only a push is filtered. A response has all that its sender has.
        if (batch.pushed && context.neighbors.contains(batch.from)) sources.add(batch.from);
        Address publisher = publisher(log, batch);
        if (publisher != null) sources.add(publisher);
        if (log.adoptedFrom != null) sources.add(log.adoptedFrom);
        sources.addAll(context.neighbors);
        sources.addAll(context.node().samplePeers(RANDOM_SOURCES));
        return sources;
    }

    /** Returns null once its process has ended. A failed one may only be cut off, and is asked until the batch expires. */
    private @Nullable Address publisher(PublisherLog log, PublisherLog.Retained batch) {
        boolean mayWait = batch.publishedByNanos() >= context.joinedNanos; // an older batch would delay readiness

        Member member = context.node().member(log.publisher.origin());
        boolean isRunning = member != null
                && (member.isLive() || mayWait && member.status() == Status.FAILED)
                && member.generation() <= log.publisher.generation();
        return member != null && isRunning && !member.name().equals(context.self) ? member.address() : null;
    }
}
