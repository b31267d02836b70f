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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Checks deliveries of messages on topics over a whole run. Each process of a node must get a message at most once. One
 * that runs all the time must get it, or a report that it is lost.
 */
final class DeliveryChecker implements Observer {
    private static final int MOST = 1 << 20; // messages of a source in one run; only forged ones have higher numbers
    /** How long a new node may take to get in, and a member to learn of a message or its loss. */
    private static final long PATIENCE_NANOS = 90_000_000_000L;

    /** One process of a host, from its start until it stops or leaves the cluster. */
    private static final class Life {
        final Host host;
        final long beginNanos;
        final Map<PublisherId, BitSet> got = new HashMap<>(); // looked up, never iterated
        final Map<PublisherId, BitSet> lost = new HashMap<>(); // looked up, never iterated
        final List<Calm> calm = new ArrayList<>(0);
        long missedNanos; // when it last learned that it may have missed older messages
        long joinedNanos = Long.MAX_VALUE; // when it first met another member; earlier messages do not concern it
        long endNanos = Long.MAX_VALUE;

        Life(Host host, long beginNanos) {
            this.host = host;
            this.beginNanos = beginNanos;
        }
    }

    /** A time in which a process could talk to all others. */
    private record Calm(long fromNanos, long toNanos) {
        boolean overlaps(Calm other, long afterNanos) {
            long from = Math.max(afterNanos, Math.max(fromNanos, other.fromNanos));
            return Math.min(toNanos, other.toNanos) - from >= PATIENCE_NANOS;
        }
    }

    private record Published(Life by, List<Long> atNanos) {}

    private final Simulation sim;
    private final NodeFactory nodes;
    private final long retentionNanos;
    private final BiConsumer<String, String> breach;
    private final List<Life> lives = new ArrayList<>();
    private final Map<Integer, Life> living = new TreeMap<>();
    private final Map<PublisherId, Published> published = new LinkedHashMap<>();

    DeliveryChecker(Simulation sim, NodeFactory nodes, int retentionMillis, BiConsumer<String, String> breach) {
        this.sim = sim;
        this.nodes = nodes;
        retentionNanos = retentionMillis * 1_000_000L;
        this.breach = breach;
    }

    @Override
    public void hostEvent(long atNanos, Host host, String what) {
        if (what.startsWith("starts")) {
            Life life = new Life(host, atNanos);
            lives.add(life);
            living.put(host.index(), life);
        } else if (what.equals("crashes") || what.equals("is off")) {
            end(host, atNanos);
        }
    }

    private void end(Host host, long atNanos) {
        Life life = living.remove(host.index());
        if (life != null) life.endNanos = atNanos;
    }

    @Override
    public void performing(long atNanos, Host host, Effect effect) {
        if (ScenarioRun.hasLeft(host)) end(host, atNanos);
        if (!(effect instanceof Effect.Publish(var event))) return;
        Life life = living.get(host.index());
        if (life == null || nodes.isClone(host)) return;
        if (event instanceof TopicEvent.Delivered message) {
            if (message.sequence() > MOST) return;
            PublisherId source = message.publisher();
            if (message.hops() == 0) {
                List<Long> times =
                        published.computeIfAbsent(source, none -> new Published(life, new ArrayList<>())).atNanos;
                while (times.size() < message.sequence()) times.add(atNanos);
            }
            BitSet got = life.got.computeIfAbsent(source, none -> new BitSet());
            if (got.get((int) message.sequence()))
                breach.accept(
                        "delivered-once-or-reported",
                        "%s got %d of %s again, from %s after %d hops"
                                .formatted(host, message.sequence(), source, message.from(), message.hops()));
            got.set((int) message.sequence());
        } else if (event instanceof TopicEvent.Lost(PublisherId source, long first, long last)) {
            if (first > MOST) return;
            life.lost.computeIfAbsent(source, none -> new BitSet()).set((int) first, (int) Math.min(last, MOST) + 1);
        } else if (event instanceof TopicEvent.Missed) {
            life.missedNanos = atNanos;
        } else if (event instanceof MemberChanged change
                && change.member().isLive()
                && !change.member().name().equals(NodeFactory.name(host.index()))) {
            life.joinedNanos = Math.min(life.joinedNanos, atNanos);
        }
    }

    /** Notes now and then which processes can talk to all others. */
    void sample(long nanos) {
        long now = sim.nowNanos();
        if (sim.network().isPartitioned()) return;
        for (Life life : living.values()) {
            if (!life.host.isRunning() || life.host.isImpaired()) continue;
            boolean goes = !life.calm.isEmpty() && life.calm.getLast().toNanos >= now - nanos;
            life.calm.add(new Calm(goes ? life.calm.removeLast().fromNanos : now, now));
        }
    }

    /** Checks at the end of a run whether any node lacks a message without a report. */
    void judge() {
        published.forEach((source, messages) -> {
            for (int i = 0; i < messages.atNanos.size(); i++) {
                long at = messages.atNanos.get(i);
                for (Life life : lives) if (expects(life, messages.by, at)) missing(life, source, i + 1, at);
            }
        });
    }

    /** Whether both processes lived long enough, and could talk to each other after the publication. */
    private boolean expects(Life life, Life publisher, long at) {
        return !nodes.isClone(life.host)
                && life.calm.stream().anyMatch(one -> publisher.calm.stream().anyMatch(two -> one.overlaps(two, at)))
                && Math.max(life.beginNanos + PATIENCE_NANOS, life.joinedNanos) < at
                && at + retentionNanos + PATIENCE_NANOS < Math.min(life.endNanos, sim.nowNanos());
    }

    private void missing(Life life, PublisherId source, int sequence, long at) {
        BitSet got = life.got.getOrDefault(source, new BitSet());
        BitSet lost = life.lost.getOrDefault(source, new BitSet());
        if (got.get(sequence) || lost.get(sequence) || at < life.missedNanos) return;
        breach.accept(
                "delivered-once-or-reported",
                "%s never got %d of %s, published at %.1f s, nor was told that it is lost"
                        .formatted(life.host, sequence, source, at / 1e9));
    }
}
