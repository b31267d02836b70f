package dev.grapevine.ring;

import dev.grapevine.core.Address;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.internal.OpenRing;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the rings that a node has opened, and announces them in its member record. Rings share no state and no agreement,
 * so one cannot delay another.
 */
public final class RingProtocol implements Protocol<RingMessage, RingCommand> {
    private final RandomGenerator random;
    private final boolean hasDisk;
    private final Map<Long, RingInstance> rings = new LinkedHashMap<>();
    private final List<Long> handOffs = new ArrayList<>(); // ids of pending commands
    private List<OpenRing> announced = List.of();
    private boolean isLeaving;
    private long persistedToken;
    private long persistAgainNanos;

    /**
     * Creates the protocol.
     *
     * @param hasDisk whether to publish {@link RingEvent.PersistToken} and wait for it
     */
    public RingProtocol(boolean hasDisk, RandomGenerator random) {
        this.hasDisk = hasDisk;
        this.random = random;
    }

    @Override
    public void handle(Input<RingMessage, RingCommand> input, ProtocolContext node, List<Effect<RingMessage>> effects) {
        switch (input) {
            case Input.CommandReceived(long id, RingCommand command) -> {
                onCommand(command, node, effects);
                if (command instanceof RingCommand.HandOff) handOffs.add(id);
                else effects.add(new Effect.Complete<>(id));
                advanceAll(Long.MAX_VALUE, node, effects);
            }
            case Input.Received(Address from, RingMessage message) -> {
                RingInstance ring = rings.get(message.ring());
                if (ring == null) return;
                Context context = new Context(message.ring(), node, effects);
                ring.ownership.onMessage(from, message.body(), context);
                context.advance(ring);
            }
            case Input.MembershipChanged(MemberChanged change) -> onMemberChanged(change);
            case Input.MembershipChanged(MembershipEvent.Paused paused) -> {
                for (RingInstance ring : rings.values()) ring.onPause(paused.pauseNanos(), node.nowNanos());
                advanceAll(Long.MAX_VALUE, node, effects);
            }
            case Input.MembershipChanged(MembershipEvent other) -> advanceAll(Long.MAX_VALUE, node, effects);
            case Input.ClockJumped(long nanos) -> advanceAll(Long.MAX_VALUE, node, effects);
            case Input.Tick() -> advanceAll(node.nowNanos(), node, effects);
            default -> {}
        }
        announce(effects);
        if (!handOffs.isEmpty() && rings.values().stream().allMatch(RingInstance::hasLeft)) {
            for (long id : handOffs) effects.add(new Effect.Complete<>(id));
            handOffs.clear();
        }
    }

    private void onCommand(RingCommand command, ProtocolContext node, List<Effect<RingMessage>> effects) {
        switch (command) {
            case RingCommand.Open(String name, RingSettings settings) -> {
                long id = RingMembers.idOf(name);
                RingInstance existing = rings.get(id);
                if (existing != null)
                    throw new CommandRejectedException(
                            RejectionReason.CONFLICT,
                            existing.name().equals(name)
                                    ? "ring " + name + " is already open"
                                    : "rings " + name + " and " + existing.name() + " have the same hash: rename one");
                if (rings.size() == OpenRing.MAX_PER_MEMBER)
                    throw new CommandRejectedException(
                            RejectionReason.LIMIT_EXCEEDED, "a node can open at most " + rings.size() + " rings");
                RingInstance ring = new RingInstance(name, settings, new Context(id, node, effects));
                if (isLeaving) ring.leave();
                rings.put(id, ring);
            }
            case RingCommand.Released(String name, long revocation) -> {
                RingInstance ring = rings.get(RingMembers.idOf(name));
                if (ring != null) ring.holdings.onReleased(revocation);
            }
            case RingCommand.SessionReleased(String name, long session) -> {
                RingInstance ring = rings.get(RingMembers.idOf(name));
                if (ring != null) ring.onSessionReleased(session);
            }
            case RingCommand.ArbiterResult result -> {
                RingInstance ring = rings.get(RingMembers.idOf(result.ring()));
                if (ring != null) ring.ownership.onArbiterResult(result, node.nowNanos());
            }
            case RingCommand.Drain(String name) -> {
                RingInstance ring = rings.get(RingMembers.idOf(name));
                if (ring != null) ring.drain();
            }
            case RingCommand.EndEpoch(String name, long epoch) -> {
                RingInstance ring = rings.get(RingMembers.idOf(name));
                if (ring != null) ring.ownership.endEpoch(epoch);
            }
            case RingCommand.HandOff() -> {
                isLeaving = true;
                rings.values().forEach(RingInstance::leave);
            }
            case RingCommand.TokenPersisted(long token) -> persistedToken = Math.max(persistedToken, token);
        }
    }

    private void onMemberChanged(MemberChanged change) {
        Member before = change.before();
        rings.forEach((id, ring) -> {
            if (RingMembers.find(change.member(), id) != null
                    || before != null && RingMembers.find(before, id) != null
                    || !change.member().isLive()) ring.onMemberChanged(change);
        });
    }

    /** Advances the rings whose deadline is at most {@code dueNanos}. */
    private void advanceAll(long dueNanos, ProtocolContext node, List<Effect<RingMessage>> effects) {
        rings.forEach((id, ring) -> {
            if (ring.nextDeadlineNanos() <= dueNanos) new Context(id, node, effects).advance(ring);
        });
    }

    private void announce(List<Effect<RingMessage>> effects) {
        if (rings.isEmpty()) return;
        List<OpenRing> current = new ArrayList<>();
        rings.forEach((id, ring) -> {
            OpenRing announcement = ring.announcement(id);
            if (announcement != null) current.add(announcement);
        });
        if (current.equals(announced)) return;
        announced = current;
        effects.add(new Effect.AnnounceRings<>(current));
        onSelfChanged();
    }

    /** Returns the configurations of the open rings. */
    public List<RingView> views() {
        return rings.values().stream().map(RingInstance::view).toList();
    }

    /** Notes that an operator has declared this member gone. Returns whether some ring counted on it. */
    public boolean onForceLeave(String member) {
        boolean isAwaited = false;
        for (RingInstance ring : rings.values()) isAwaited |= ring.ownership.onForceLeave(member);
        return isAwaited;
    }

    /** Notes that this node's member record has changed, for example its tags. The rings react at the next tick. */
    public void onSelfChanged() {
        rings.values().forEach(RingInstance::onAnnouncement);
    }

    @Override
    public long nextDeadlineNanos() {
        long next = Long.MAX_VALUE;
        for (RingInstance ring : rings.values()) next = Math.min(next, ring.nextDeadlineNanos());
        return next;
    }

    /** The context of one ring during one input. Messages to this node itself are handled before the input ends. */
    private final class Context implements RingContext {
        private final long ringId;
        private final ProtocolContext node;
        private final List<Effect<RingMessage>> effects;
        private final ArrayDeque<RingMessage.Body> loopback = new ArrayDeque<>(4);

        Context(long ringId, ProtocolContext node, List<Effect<RingMessage>> effects) {
            this.ringId = ringId;
            this.node = node;
            this.effects = effects;
        }

        void advance(RingInstance ring) {
            do {
                for (RingMessage.Body message; (message = loopback.poll()) != null; )
                    ring.ownership.onMessage(node.self().address(), message, this);
                ring.advance(this, event -> effects.add(new Effect.Publish<>(event)));
            } while (!loopback.isEmpty());
        }

        @Override
        public ProtocolContext node() {
            return node;
        }

        @Override
        public long ringId() {
            return ringId;
        }

        @Override
        public int epochStep() {
            return Objects.requireNonNull(rings.get(ringId)).isGroup() ? GroupView.EPOCH_STEP : 1;
        }

        @Override
        public RandomGenerator random() {
            return random;
        }

        @Override
        public void send(Address to, RingMessage.Body body) {
            if (to.equals(node.self().address())) {
                loopback.add(body);
                return;
            }
            RingMessage message = new RingMessage(ringId, body);
            effects.add(new Effect.Send<>(to, message));
        }

        @Override
        public long persistedToken() {
            return persistedToken;
        }

        @Override
        public void callArbiter(long id, @Nullable String expected, @Nullable String next) {
            String ring = Objects.requireNonNull(rings.get(ringId)).name();
            effects.add(new Effect.Publish<>(new RingEvent.CallArbiter(ring, id, expected, next)));
        }

        @Override
        public boolean ensurePersisted(long token) {
            if (!hasDisk || token <= persistedToken + QuorumRecovery.EPOCH_MARGIN / 2) return true;
            if (node.nowNanos() >= persistAgainNanos) {
                persistAgainNanos = node.nowNanos() + LeaseTime.DEFAULT.renewNanos();
                effects.add(new Effect.Publish<>(new RingEvent.PersistToken(token)));
            }
            return false;
        }
    }
}
