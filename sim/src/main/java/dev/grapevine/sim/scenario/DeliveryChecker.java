package dev.grapevine.sim.scenario;

import dev.grapevine.core.Effect;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Simulation;
import dev.grapevine.topic.PublisherId;
import dev.grapevine.topic.TopicEvent;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/**
 * Checks the delivery guarantees of topics. Each process receives a message at most once, and a process that stays up
 * either receives it or is notified that it was lost.
 */
final class DeliveryChecker implements Observer {
    private static final int MAX_SEQUENCE =
            1 << 20; // per publisher and run; only forged messages have higher sequence numbers
    /** Time allowed for a node to join, and for a member to receive a message or its loss notification. */
    private static final long GRACE_NANOS = 90_000_000_000L;

    /** One process run on a host, from its start until it stops or leaves the cluster. */
    private static final class ProcessRun {
        final Host host;
        final long beginNanos;
        final Map<Source, BitSet> received = new HashMap<>(); // looked up, never iterated
        final Map<Source, BitSet> lost = new HashMap<>(); // looked up, never iterated
        final List<ConnectedInterval> connected = new ArrayList<>(0);
        final Map<PublisherId, Long> unknownLossNanos = new HashMap<>(); // the latest; never iterated
        long missedNanos; // when it last learned that it may have missed older messages
        long joinedNanos = Long.MAX_VALUE; // when it first saw another member; earlier messages are not expected
        long endNanos = Long.MAX_VALUE;

        ProcessRun(Host host, long beginNanos) {
            this.host = host;
            this.beginNanos = beginNanos;
        }
    }

    /** An interval in which a process could reach all others. */
    private record ConnectedInterval(long fromNanos, long toNanos) {
        boolean overlaps(ConnectedInterval other, long afterNanos) {
            long from = Math.max(afterNanos, Math.max(fromNanos, other.fromNanos));
            return Math.min(toNanos, other.toNanos) - from >= GRACE_NANOS;
        }
    }

    private record Source(PublisherId publisher, String topic) {}

    private record Published(ProcessRun process, List<Long> atNanos) {}

    private final Simulation sim;
    private final NodeFactory nodes;
    private final long retentionNanos;
    private final BooleanSupplier isForged;
    private final Set<PublisherId> impersonated = new HashSet<>(); // never iterated

    private final BiConsumer<String, String> onViolation;
    private final List<ProcessRun> processes = new ArrayList<>();
    private final Map<Integer, ProcessRun> running = new TreeMap<>();
    private final Map<Source, Published> published = new LinkedHashMap<>();

    DeliveryChecker(
            Simulation sim,
            NodeFactory nodes,
            int retentionMillis,
            BooleanSupplier isForged,
            BiConsumer<String, String> onViolation) {
        this.sim = sim;
        this.nodes = nodes;
        this.isForged = isForged;
        retentionNanos = retentionMillis * 1_000_000L;
        this.onViolation = onViolation;
    }

    @Override
    public void hostEvent(long atNanos, Host host, String description) {
        if (description.equals("starts") || description.equals("restarts")) {
            ProcessRun process = new ProcessRun(host, atNanos);
            processes.add(process);
            running.put(host.index(), process);
        } else if (description.equals("crashes") || description.equals("powers off")) {
            end(host, atNanos);
        }
    }

    private void end(Host host, long atNanos) {
        ProcessRun process = running.remove(host.index());
        if (process != null) process.endNanos = atNanos;
    }

    @Override
    public void performing(long atNanos, Host host, Effect effect) {
        if (ScenarioRun.hasLeft(host)) end(host, atNanos);
        if (!(effect instanceof Effect.Publish(var event))) return;
        ProcessRun process = running.get(host.index());
        if (process == null || nodes.isClone(host)) return;
        if (event instanceof TopicEvent.Delivered message) {
            if (message.lastSequence() > MAX_SEQUENCE) return;
            Source source = new Source(message.publisher(), message.topic());
            if (message.hops() == 0) {
                List<Long> times =
                        published.computeIfAbsent(source, absent -> new Published(process, new ArrayList<>())).atNanos;
                while (times.size() < message.lastSequence()) times.add(atNanos);
            }
            // A forged message takes the number of a later real one. Only a key prevents that.
            Published real = published.get(source);
            if (isForged.getAsBoolean() && (real == null || real.atNanos.size() < message.lastSequence()))
                impersonated.add(message.publisher());
            if (impersonated.contains(message.publisher())) return;
            BitSet received = process.received.computeIfAbsent(source, absent -> new BitSet());
            if (!received.get((int) message.firstSequence(), (int) message.lastSequence() + 1)
                    .isEmpty())
                onViolation.accept(
                        "delivered-once-or-reported",
                        "%s received message %d of %s twice, from %s after %d hops"
                                .formatted(host, message.firstSequence(), source, message.from(), message.hops()));
            received.set((int) message.firstSequence(), (int) message.lastSequence() + 1);
        } else if (event instanceof TopicEvent.Lost(PublisherId publisher, String topic, long first, long last)) {
            Source source = new Source(publisher, topic);
            if (first > MAX_SEQUENCE) return;
            process.lost
                    .computeIfAbsent(source, absent -> new BitSet())
                    .set((int) first, (int) Math.min(last, MAX_SEQUENCE) + 1);
        } else if (event instanceof TopicEvent.LostOnUnknownTopics lost) {
            process.unknownLossNanos.put(lost.publisher(), atNanos);
        } else if (event instanceof TopicEvent.Missed) {
            process.missedNanos = atNanos;
        } else if (event instanceof MemberChanged change
                && change.member().isLive()
                && !change.member().name().equals(NodeFactory.name(host.index()))) {
            process.joinedNanos = Math.min(process.joinedNanos, atNanos);
        }
    }

    /** Records which processes can currently reach all others. */
    void sample(long nanos) {
        long now = sim.nowNanos();
        if (sim.network().isPartitioned()) return;
        for (ProcessRun process : running.values()) {
            if (!process.host.isRunning() || process.host.isImpaired()) continue;
            boolean continues = !process.connected.isEmpty() && process.connected.getLast().toNanos >= now - nanos;
            process.connected.add(
                    new ConnectedInterval(continues ? process.connected.removeLast().fromNanos : now, now));
        }
    }

    /** Reports each message that a node neither received nor was notified about. Called at the end of a run. */
    void checkCompleteness() {
        published.forEach((source, messages) -> {
            if (impersonated.contains(source.publisher())) return;
            for (int i = 0; i < messages.atNanos.size(); i++) {
                long publishedNanos = messages.atNanos.get(i);
                for (ProcessRun process : processes)
                    if (expects(process, messages.process, publishedNanos))
                        checkReceived(process, source, i + 1, publishedNanos);
            }
        });
    }

    /** Returns whether both processes ran long enough, and could reach each other, after the message was published. */
    private boolean expects(ProcessRun process, ProcessRun publisher, long publishedNanos) {
        return !nodes.isClone(process.host)
                && process.connected.stream()
                        .anyMatch(receiverInterval -> publisher.connected.stream()
                                .anyMatch(publisherInterval ->
                                        receiverInterval.overlaps(publisherInterval, publishedNanos)))
                && Math.max(process.beginNanos + GRACE_NANOS, process.joinedNanos) < publishedNanos
                && publishedNanos + retentionNanos + GRACE_NANOS < Math.min(process.endNanos, sim.nowNanos());
    }

    private void checkReceived(ProcessRun process, Source source, int sequence, long publishedNanos) {
        BitSet received = process.received.getOrDefault(source, new BitSet());
        BitSet lost = process.lost.getOrDefault(source, new BitSet());
        if (received.get(sequence) || lost.get(sequence) || publishedNanos < process.missedNanos) return;
        if (publishedNanos < process.unknownLossNanos.getOrDefault(source.publisher(), 0L)) return;
        onViolation.accept(
                "delivered-once-or-reported",
                "%s received neither message %d of %s, published at %.1f s, nor a loss notification"
                        .formatted(process.host, sequence, source, publishedNanos / 1e9));
    }
}
