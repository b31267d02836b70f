package dev.grapevine.aggregate;

import dev.grapevine.core.Address;
import dev.grapevine.core.AggregateResult;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.internal.Timers;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.wire.Wire;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Computes cluster-wide statistics by push-pull averaging (Jelasity, Montresor, Babaoglu, 2005). In every cycle each
 * node averages with one random peer, which multiplies the variance across nodes by 0.30. At the end of an epoch the
 * node publishes the result, and all nodes restart from their current values, which discards changed values and crashed
 * nodes. The first node to end an epoch pulls the others along; clocks are not compared.
 *
 * <p>Mass is conserved under message loss. The responder computes the flow that equalizes both sides, adds it, and
 * sends it back; a retried offer gets the same flow, so it is idempotent. The initiator subtracts the flow when the
 * reply arrives, whatever changed meanwhile. A node that joins during an epoch takes part without mass until the next.
 * In the first epoch it cannot tell that it is late, so that epoch's result is published only if it has converged.
 * A node that was paused answers no offer that has waited meanwhile, and after a long pause it joins a later epoch like
 * a newcomer.
 *
 * <p>Counting nodes requires weight 1 on one node and 0 on all others. Every node starts as its own leader with a
 * random id. A node that learns of a smaller id drops its weight and follows that leader. A node that departs early in
 * an epoch may take most of the weight with it, so the estimated size is limited to the number of members.
 *
 * <p>A node drops an aggregate after an epoch in which it saw no value for it.
 */
public final class Aggregator implements Protocol<AggregateMessage, AggregateCommand> {
    /** In each cycle a node averages with one random peer. */
    static final long CYCLE_NANOS = 500_000_000L;

    /**
     * Cycles until all nodes restart from their current values: about log3(N) to agree on the leader, plus 2 per
     * decimal digit of the result.
     */
    static final int CYCLES_PER_EPOCH = 30;

    /** Maximum number of aggregates that a node takes part in. */
    static final int MAX_NAMES = 64;

    // Offers are sent up to 12 times, 150 ms apart: at 20 % loss one in 30,000 fails.
    private static final long RETRY_NANOS = 150_000_000L;
    private static final int MAX_ATTEMPTS = 12;
    // Recent flows kept per aggregate, for retried offers. A node gets about four offers while one is retried.
    private static final int MAX_CACHED_REPLIES = 256;
    private static final int MAX_PENDING_OFFERS = 8;
    private static final long FIRST_EPOCH = 1;
    private static final int EARLY_DIVISOR = 3; // a first value still counts in the first third of an epoch
    // A node has converged once no exchange has moved more than this share of its weight for so many cycles.
    private static final double CONVERGED_SHARE = 0.01;
    private static final int CONVERGED_CYCLES = 4;

    private sealed interface Timer {
        record Cycle(Aggregate aggregate) implements Timer {}

        record Retry(Aggregate aggregate, int sequence) implements Timer {}
    }

    private record ReplyKey(Address peer, int sequence) {}

    private record PendingOffer(Address peer, AggregateMessage offer, int attempts) {}

    /** This node's state for one aggregate. */
    static final class Aggregate {
        final String name;

        @Nullable
        Double value;

        boolean mayAddValue; // in this epoch
        boolean hasMetPeer; // until then, its epoch says nothing about that of the others
        long epoch;
        int cycles;
        int lastLargeFlow; // the cycle
        int sequence;
        long leader;
        double maxMembers; // in this epoch
        Mass mass = Mass.NO_VALUE;
        double min = Double.POSITIVE_INFINITY;
        double max = Double.NEGATIVE_INFINITY;

        @Nullable
        AggregateResult completed;

        final LinkedHashMap<Integer, PendingOffer> offered = new LinkedHashMap<>();
        final LinkedHashMap<ReplyKey, AggregateMessage> replies = new LinkedHashMap<>();

        Aggregate(String name) {
            this.name = name;
        }

        AggregateMessage toMessage(boolean isFlow, int exchange, Mass part) {
            return new AggregateMessage(name, epoch, isFlow, exchange, leader, part, min, max);
        }

        void mergeExtremes(AggregateMessage remote) {
            min = Math.min(min, remote.min());
            max = Math.max(max, remote.max());
        }

        /** Gives up this node's own mass, for an epoch that may have too few cycles left to spread it. */
        void skipEpoch() {
            mayAddValue = false;
            leader = Long.MAX_VALUE;
            mass = new Mass(0, 0, 0, 0, Histogram.EMPTY);
            min = Double.POSITIVE_INFINITY;
            max = Double.NEGATIVE_INFINITY;
        }

        /** Adds this node's value to the sums. */
        void addLocalValue(double localValue) {
            mayAddValue = false;
            mass = mass.plus(Mass.of(localValue), 1);
            min = Math.min(min, localValue);
            max = Math.max(max, localValue);
        }

        void addFlow(Mass flow, int sign) {
            mass = mass.plus(flow, sign);
            if (Math.abs(flow.weight()) > CONVERGED_SHARE * mass.weight()) lastLargeFlow = cycles;
        }

        /** Follows the smaller leader, and returns a peer's mass. A former leader's weight counts on neither side. */
        Mass followLeader(AggregateMessage remote) {
            if (remote.leader() < leader) {
                leader = remote.leader();
                mass = mass.withWeight(0);
            }
            return remote.leader() == leader ? remote.mass() : remote.mass().withWeight(0);
        }

        long nextEpoch() {
            return epoch + 1 & AggregateMessage.MAX_EPOCH;
        }

        boolean hasValues() {
            return min <= max;
        }

        AggregateResult result() {
            // More nodes than members means that weight was lost, which would inflate the count and the sum alike.
            double weight = Math.max(mass.weight(), mass.nodes() / maxMembers);
            boolean hasWeight = weight > 0;
            boolean hasCount = mass.count() > 0;
            return new AggregateResult(
                    name,
                    epoch,
                    cycles,
                    hasWeight ? mass.nodes() / weight : Double.NaN,
                    hasWeight ? mass.count() / weight : Double.NaN,
                    hasWeight ? mass.sum() / weight : Double.NaN,
                    hasCount ? mass.sum() / mass.count() : Double.NaN,
                    hasValues() ? min : Double.NaN,
                    hasValues() ? max : Double.NaN,
                    mass.histogram().toDistribution(min, max));
        }
    }

    private final int cyclesPerEpoch;
    private final boolean hasPartialView;
    private final RandomGenerator random;
    final Map<String, Aggregate> aggregates = new LinkedHashMap<>();
    private final Timers<Timer> timers = new Timers<>();
    private List<Effect<AggregateMessage>> effects = new ArrayList<>(); // of the current input
    private long nowNanos;
    private long staleUntilNanos = Long.MIN_VALUE; // until then, a message may have waited through a pause
    private double members; // infinite with a partial view, which sets no limit

    /** Creates the protocol; {@code random} must be exclusive to this node. */
    public Aggregator(boolean hasPartialView, RandomGenerator random) {
        this(CYCLES_PER_EPOCH, hasPartialView, random);
    }

    Aggregator(int cyclesPerEpoch, boolean hasPartialView, RandomGenerator random) {
        this.cyclesPerEpoch = cyclesPerEpoch;
        this.hasPartialView = hasPartialView;
        this.random = random;
    }

    @Override
    public long nextDeadlineNanos() {
        return timers.nextDeadlineNanos();
    }

    @Override
    public void handle(
            Input<AggregateMessage, AggregateCommand> input,
            ProtocolContext context,
            List<Effect<AggregateMessage>> effects) {
        this.effects = effects;
        nowNanos = context.nowNanos();
        members = hasPartialView ? Double.POSITIVE_INFINITY : context.liveMembers();
        switch (input) {
            case Input.Received(Address from, AggregateMessage message) -> onMessage(from, message);
            case Input.CommandReceived(long id, AggregateCommand command) ->
                effects.add(new Effect.Complete<>(id, execute(command)));
            case Input.Tick<AggregateMessage, AggregateCommand> tick -> tick(context);
            case Input.MembershipChanged(MembershipEvent.Paused paused) -> onPause(paused.pauseNanos());
            default -> {} // peers are sampled on demand, and each epoch starts afresh
        }
    }

    /** Throws {@link IllegalArgumentException} if no aggregate can have this name. */
    public static void checkName(String name) {
        Wire.checkName("aggregate name", name, AggregateMessage.MAX_NAME_BYTES);
    }

    /** Throws {@link IllegalArgumentException} if this value cannot be contributed. */
    public static void checkValue(double value) {
        if (!(Math.abs(value) <= AggregateMessage.MAX_VALUE))
            throw new IllegalArgumentException("value must be finite and at most 1e300 in magnitude: " + value);
    }

    private Object execute(AggregateCommand command) {
        switch (command) {
            case AggregateCommand.Contribute(String name, double value) -> {
                checkValue(value);
                contribute(name, value);
            }
            case AggregateCommand.Withdraw(String name) -> {
                Aggregate aggregate = aggregates.get(name);
                if (aggregate != null) aggregate.value = null;
            }
            case AggregateCommand.Read(String name) -> {
                Aggregate aggregate = aggregates.get(name);
                if (aggregate == null)
                    throw new CommandRejectedException(RejectionReason.UNAVAILABLE, "unknown aggregate: " + name);
                return aggregate.completed == null ? aggregate.result() : aggregate.completed;
            }
        }
        return true;
    }

    private void onPause(long pauseNanos) {
        staleUntilNanos = nowNanos + RETRY_NANOS;
        if (pauseNanos <= cyclesPerEpoch * CYCLE_NANOS / EARLY_DIVISOR) return;
        // The others may be far into the next epoch. Like a newcomer, this node must ask one of them first.
        for (Aggregate aggregate : aggregates.values()) {
            aggregate.hasMetPeer = false;
            aggregate.cycles = Math.min(aggregate.cycles, cyclesPerEpoch - 1);
        }
    }

    private void tick(ProtocolContext context) {
        for (Timer due; (due = timers.pollDue(nowNanos)) != null; ) {
            switch (due) {
                case Timer.Cycle(Aggregate aggregate) -> cycle(aggregate, context);
                case Timer.Retry(Aggregate aggregate, int sequence) -> {
                    PendingOffer offered = aggregate.offered.remove(sequence);
                    if (offered != null && offered.attempts() < MAX_ATTEMPTS)
                        offer(aggregate, new PendingOffer(offered.peer(), offered.offer(), offered.attempts() + 1));
                }
            }
        }
    }

    private void contribute(String name, double value) {
        Aggregate existing = aggregates.get(name);
        if (existing != null) {
            existing.value = value;
            if (existing.mayAddValue && EARLY_DIVISOR * existing.cycles <= cyclesPerEpoch)
                existing.addLocalValue(value); // enough cycles remain
            return;
        }
        checkName(name);
        if (aggregates.size() >= MAX_NAMES)
            throw new CommandRejectedException(
                    RejectionReason.LIMIT_EXCEEDED, "too many aggregates: the limit is " + MAX_NAMES + " aggregates");
        begin(new Aggregate(name), value, FIRST_EPOCH);
    }

    private void begin(Aggregate aggregate, @Nullable Double value, long epoch) {
        aggregate.value = value;
        aggregates.put(aggregate.name, aggregate);
        restart(aggregate, epoch);
        // A random phase, so that nodes do not all send at the same time.
        timers.set(new Timer.Cycle(aggregate), nowNanos + random.nextLong(CYCLE_NANOS) + 1);
    }

    private void restart(Aggregate aggregate, long epoch) {
        for (int sequence : aggregate.offered.keySet()) timers.cancel(new Timer.Retry(aggregate, sequence));
        aggregate.offered.clear();
        aggregate.replies.clear();
        aggregate.epoch = epoch;
        aggregate.cycles = 0;
        aggregate.lastLargeFlow = 0;
        aggregate.leader = random.nextLong() >>> 1;
        aggregate.maxMembers = members;
        aggregate.mayAddValue = true;
        aggregate.mass = Mass.NO_VALUE.withWeight(1);
        aggregate.min = Double.POSITIVE_INFINITY;
        aggregate.max = Double.NEGATIVE_INFINITY;
        if (aggregate.value != null) aggregate.addLocalValue(aggregate.value);
    }

    private void completeEpoch(Aggregate aggregate, long next) {
        boolean isDistorted =
                aggregate.epoch == FIRST_EPOCH && aggregate.cycles - aggregate.lastLargeFlow < CONVERGED_CYCLES;
        // A node that joined during the epoch publishes a result too, if it took part in at least half of the cycles.
        if (2 * aggregate.cycles >= cyclesPerEpoch && !isDistorted) {
            AggregateResult result = aggregate.result();
            aggregate.completed = result;
            effects.add(new Effect.Publish<>(new AggregateCompleted(result)));
            if (!aggregate.hasValues() && aggregate.value == null) {
                end(aggregate);
                return;
            }
        }
        restart(aggregate, next);
    }

    private void end(Aggregate aggregate) {
        for (int sequence : aggregate.offered.keySet()) timers.cancel(new Timer.Retry(aggregate, sequence));
        timers.cancel(new Timer.Cycle(aggregate));
        aggregates.remove(aggregate.name);
    }

    private void cycle(Aggregate aggregate, ProtocolContext context) {
        timers.set(new Timer.Cycle(aggregate), nowNanos + CYCLE_NANOS);
        aggregate.maxMembers = Math.max(aggregate.maxMembers, members);
        if (aggregate.cycles >= cyclesPerEpoch) completeEpoch(aggregate, aggregate.nextEpoch());
        if (!aggregates.containsKey(aggregate.name)) return;
        aggregate.cycles++;
        for (Address peer : context.samplePeers(1)) offer(aggregate, peer);
    }

    private void offer(Aggregate aggregate, Address peer) {
        aggregate.sequence = aggregate.sequence + 1 & Integer.MAX_VALUE;
        AggregateMessage offer = aggregate.toMessage(false, aggregate.sequence, aggregate.mass);
        if (aggregate.offered.size() >= MAX_PENDING_OFFERS) {
            int oldest = aggregate.offered.pollFirstEntry().getKey();
            timers.cancel(new Timer.Retry(aggregate, oldest));
        }
        offer(aggregate, new PendingOffer(peer, offer, 1));
    }

    private void offer(Aggregate aggregate, PendingOffer offered) {
        aggregate.offered.put(offered.offer().sequence(), offered);
        timers.set(new Timer.Retry(aggregate, offered.offer().sequence()), nowNanos + RETRY_NANOS);
        effects.add(new Effect.Send<>(offered.peer(), offered.offer()));
    }

    private void onMessage(Address from, AggregateMessage message) {
        Aggregate aggregate = aggregates.get(message.name());
        if (message.isFlow()) {
            if (aggregate != null && message.epoch() == aggregate.epoch) onFlow(aggregate, from, message);
            return;
        }
        // The initiator may have given up, and would never subtract the flow. One that still waits will retry.
        if (nowNanos < staleUntilNanos) return;
        if (aggregate == null) {
            // Another node has a value of a new name: take part without a value.
            if (message.min() > message.max() || aggregates.size() >= MAX_NAMES) return;
            aggregate = new Aggregate(message.name());
            begin(aggregate, null, message.epoch());
            if (message.epoch() != FIRST_EPOCH) aggregate.skipEpoch();
        }
        if (isNewer(aggregate.epoch, message.epoch())) {
            offer(aggregate, from); // the peer's epoch has ended; this offer moves it to ours
            return;
        }
        if (isNewer(message.epoch(), aggregate.epoch)) {
            // Only a node that took part in the epoch before knows that this one has just begun.
            boolean isNext = aggregate.hasMetPeer && message.epoch() == aggregate.nextEpoch();
            completeEpoch(aggregate, message.epoch());
            if (!isNext) aggregate.skipEpoch();
        }
        if (aggregates.containsKey(message.name())) respond(aggregate, from, message);
    }

    /**
     * Compares epochs by serial number arithmetic (RFC 1982), so that there is always a next one, whatever a peer
     * sends.
     */
    private static boolean isNewer(long epoch, long other) {
        int ahead = (int) (epoch - other);
        return ahead > 0 || ahead == Integer.MIN_VALUE && epoch > other;
    }

    private void respond(Aggregate aggregate, Address from, AggregateMessage offer) {
        ReplyKey replyKey = new ReplyKey(from, offer.sequence());
        AggregateMessage reply = aggregate.replies.get(replyKey);
        if (reply == null) {
            aggregate.hasMetPeer = true;
            Mass remote = aggregate.followLeader(offer);
            Mass flow = aggregate.mass.flowFrom(remote);
            aggregate.addFlow(flow, 1);
            reply = aggregate.toMessage(true, offer.sequence(), flow);
            aggregate.mergeExtremes(offer);
            if (aggregate.replies.size() >= MAX_CACHED_REPLIES) aggregate.replies.pollFirstEntry();
            aggregate.replies.put(replyKey, reply);
        }
        effects.add(new Effect.Send<>(from, reply));
    }

    private void onFlow(Aggregate aggregate, Address from, AggregateMessage flow) {
        PendingOffer offered = aggregate.offered.get(flow.sequence());
        // A NAT may send the reply from another port than the one that was addressed.
        if (offered == null || !offered.peer().withPort(from.port()).equals(from)) return;
        aggregate.offered.remove(flow.sequence());
        timers.cancel(new Timer.Retry(aggregate, flow.sequence()));
        if (nowNanos >= staleUntilNanos) aggregate.hasMetPeer = true;
        Mass moved = aggregate.followLeader(flow);
        aggregate.addFlow(moved, -1);
        aggregate.mergeExtremes(flow);
    }
}
