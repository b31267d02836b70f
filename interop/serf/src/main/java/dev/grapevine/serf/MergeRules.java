package dev.grapevine.serf;

import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Status;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import dev.grapevine.serf.types.Timings;
import dev.grapevine.serf.types.Versions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies alive, suspect and dead messages to the node table. Source: hashicorp/memberlist, state.go, aliveNode,
 * suspectNode, deadNode, refute. Differences from memberlist, none of which changes the wire format:
 * <ul>
 * <li>Messages with the maximum incarnation are dropped, because they could never be refuted.
 * <li>A dead node's incarnation follows later suspect and dead messages, so an older alive message cannot revive it.
 * <li>A reaped node that is gossiped as alive is only added again once it answers a ping.
 * <li>A dead node that is gossiped as alive is sent a suspect message, so that it can refute.
 * </ul>
 */
final class MergeRules {
    static final long MAX_INCARNATION = 0xFFFF_FFFFL;

    private static final long RECLAIM_NANOS = 1_000_000L;

    private final SerfContext context;
    private long incarnation;
    private boolean leaving;
    private long dropped;

    MergeRules(SerfContext context) {
        this.context = context;
    }

    /** Returns the number of messages dropped as invalid. */
    long dropped() {
        return dropped;
    }

    long incarnation() {
        return incarnation;
    }

    boolean isLeaving() {
        return leaving;
    }

    /** Broadcasts an alive message for the local node with the next incarnation. */
    void announce(@Nullable Bytes meta, @Nullable Runnable onSent) {
        incarnation++;
        Message.Alive alive = localAlive(incarnation, meta);
        Node self = context.nodes.get(context.settings.name);
        if (self == null) {
            self = new Node(context.settings.name, context.settings.address, meta, context.versions);
            context.nodes.add(self);
        }
        accept(self, alive, context.settings.address, context.versions, onSent);
    }

    private Message.Alive localAlive(long incarnation, @Nullable Bytes meta) {
        NodeAddress address = context.settings.address;
        return new Message.Alive(
                incarnation, context.settings.name, address.ip(), address.port(), meta, context.versions.bytes());
    }

    /** Applies an alive message. {@code verified} means that the node has just answered our ping. */
    void alive(Message.Alive alive, boolean verified) {
        boolean self = context.isSelf(alive.node());
        if (self && leaving) return;
        int port = alive.port() == 0 ? context.settings.bindPort : alive.port();
        NodeAddress address = NodeAddress.of(alive.addr(), port);
        Versions versions = Versions.of(alive.vsn());
        if (alive.node().isEmpty()
                || address == null
                || versions == null
                || alive.incarnation() == MAX_INCARNATION
                || versions.protocolMin() == 0
                || versions.protocolMax() == 0
                || versions.protocolMin() > versions.protocolMax()
                || !context.delegate.allows(alive.node())) {
            dropped++;
            return;
        }
        Node node = context.nodes.get(alive.node());
        if (node == null) {
            if (alive.incarnation() == 0) return; // incarnations start at 1
            if (!verified && context.reapedNodes.get(alive.node(), alive.incarnation()) != null) {
                context.prober.verifyAlive(alive, address);
                return;
            }
            node = new Node(alive.node(), address, alive.meta(), versions);
            node.stateChangeNanos = context.now();
            context.nodes.add(node);
            context.reapedNodes.remove(alive.node());
        }
        boolean reclaimed = false;
        if (!node.address.address().equals(address.address())) {
            // A dead node's name can be reclaimed at once. By default memberlist rejects that until the node is reaped.
            boolean dead = node.state == PushPull.State.DEAD && context.now() - node.stateChangeNanos > RECLAIM_NANOS;
            reclaimed = !self && (dead || node.state == PushPull.State.LEFT);
            if (!reclaimed) {
                context.conflicts.onConflict(node, address);
                return;
            }
        }
        if (!reclaimed && (self ? alive.incarnation() < node.incarnation : alive.incarnation() <= node.incarnation)) {
            if (node.state == PushPull.State.DEAD) context.prober.challenge(node);
            return;
        }
        if (self) {
            boolean same = alive.incarnation() == node.incarnation
                    && orEmpty(alive.meta()).equals(orEmpty(node.meta))
                    && versions.equals(node.versions);
            if (!same) refute(node, alive.incarnation());
            return;
        }
        accept(node, alive, address, versions, null);
    }

    private static Bytes orEmpty(@Nullable Bytes bytes) {
        return bytes == null ? Bytes.EMPTY : bytes;
    }

    private void accept(
            Node node, Message.Alive alive, NodeAddress address, Versions versions, @Nullable Runnable onSent) {
        boolean suspected = endSuspicion(node);
        Message.Alive rebroadcast = new Message.Alive(
                alive.incarnation(), alive.node(), address.ip(), address.port(), alive.meta(), alive.vsn());
        context.outbox.broadcast(rebroadcast, node.name, onSent);
        boolean rejoined = node.isGone();
        boolean changed = !orEmpty(node.meta).equals(orEmpty(alive.meta()));
        node.incarnation = alive.incarnation();
        node.meta = alive.meta();
        node.versions = versions;
        context.nodes.setAddress(node, address);
        context.nodes.setState(node, PushPull.State.ALIVE, context.now());
        if (suspected) context.delegate.onRefuted(node);
        if (rejoined) context.delegate.onJoin(node);
        else if (changed) context.members.onUpdate(node);
    }

    private boolean endSuspicion(Node node) {
        if (node.suspicion == null) return false;
        node.suspicion = null;
        context.timers.cancel(new Timer.SuspicionExpiry(node.name));
        return true;
    }

    void suspect(Message.Suspect suspect) {
        Node node = context.nodes.get(suspect.node());
        if (node == null || suspect.incarnation() < node.incarnation) return;
        if (suspect.incarnation() == MAX_INCARNATION) {
            dropped++;
            return;
        }
        Suspicion existing = node.suspicion;
        if (existing != null) {
            if (!existing.confirm(suspect.from())) return;
            context.outbox.broadcast(suspect, node.name, null);
            context.timers.set(new Timer.SuspicionExpiry(node.name), Math.max(context.now(), existing.deadlineNanos()));
            return;
        }
        if (node.state != PushPull.State.ALIVE) {
            if (node.state == PushPull.State.DEAD) node.incarnation = suspect.incarnation();
            return;
        }
        if (context.isSelf(node.name)) {
            refute(node, suspect.incarnation());
            return;
        }
        context.outbox.broadcast(suspect, node.name, null);
        context.nodes.setState(node, PushPull.State.SUSPECT, context.now());
        node.incarnation = suspect.incarnation();
        startSuspicion(node, suspect.from());
        String reason = suspect.from() + " received no ack from " + node.name;
        context.delegate.onSuspected(node, evidence(node, Status.SUSPECT, suspect.from(), List.of(), 0, reason));
    }

    private void startSuspicion(Node node, String reporter) {
        Timings timings = context.settings.timings;
        long min = Suspicion.minNanos(timings.suspicionMult(), context.nodes.size(), timings.probeNanos());
        // Only live nodes can confirm. memberlist also counts dead nodes and waits for confirmations that cannot come.
        int expected = timings.suspicionMult() - 2;
        if (context.nodes.liveCount() - 2 < expected) expected = 0;
        Suspicion suspicion = new Suspicion(reporter, expected, min, min * timings.suspicionMaxMult(), context.now());
        node.suspicion = suspicion;
        context.timers.set(new Timer.SuspicionExpiry(node.name), suspicion.deadlineNanos());
    }

    void suspicionExpired(String name) {
        Node node = context.nodes.get(name);
        if (node == null || node.suspicion == null || node.state != PushPull.State.SUSPECT) return;
        dead(new Message.Dead(node.incarnation, name, context.settings.name));
    }

    void dead(Message.Dead dead) {
        Node node = context.nodes.get(dead.node());
        if (node == null || dead.incarnation() < node.incarnation) return;
        if (dead.incarnation() == MAX_INCARNATION) {
            dropped++;
            return;
        }
        if (node.isGone()) {
            node.incarnation = dead.incarnation();
            return;
        }
        if (context.isSelf(node.name)) {
            if (!leaving) {
                refute(node, dead.incarnation());
                return;
            }
            context.outbox.broadcast(dead, node.name, context.leaveCoordinator::leaveSent);
        } else context.outbox.broadcast(dead, node.name, null);
        Suspicion suspicion = node.suspicion;
        endSuspicion(node);
        node.incarnation = dead.incarnation();
        boolean left = dead.from().equals(dead.node());
        context.nodes.setState(node, left ? PushPull.State.LEFT : PushPull.State.DEAD, context.now());
        List<String> reporters = suspicion == null ? List.of() : suspicion.reporters();
        String reason = suspicion == null
                ? dead.from() + " declared " + node.name + " dead"
                : "suspected for " + (context.now() - suspicion.startNanos()) / 1_000_000 + " ms by "
                        + String.join(", ", reporters);
        Status status = left ? Status.LEFT : Status.FAILED;
        context.members.onLeave(
                node, evidence(node, status, dead.from(), reporters, context.prober.healthScore(), reason));
    }

    private Evidence evidence(
            Node node, Status status, String source, List<String> reporters, int health, String reason) {
        List<String> others =
                reporters.stream().filter(reporter -> !reporter.equals(source)).toList();
        return new Evidence(
                context.epochMillis(),
                status,
                node.incarnation,
                source,
                others,
                node.failedProbe,
                health,
                null,
                0,
                reason);
    }

    /** Broadcasts the local node's dead message and stops refuting. Returns false if it has already left. */
    void leave() {
        if (leaving) return;
        leaving = true;
        Node self = context.nodes.get(context.settings.name);
        if (self != null) dead(new Message.Dead(self.incarnation, self.name, self.name));
    }

    /** Returns the current alive message of the local node. */
    Message.Alive localAlive() {
        Node self = context.nodes.get(context.settings.name);
        return localAlive(incarnation, self == null ? null : self.meta);
    }

    /** Ensures that the next alive message has an incarnation above {@code other}. */
    void supersede(long other) {
        if (other < MAX_INCARNATION) incarnation = Math.max(incarnation, other);
    }

    private void refute(Node self, long suspectedIncarnation) {
        if (++incarnation <= suspectedIncarnation) incarnation = suspectedIncarnation + 1;
        if (incarnation >= MAX_INCARNATION) incarnation = MAX_INCARNATION;
        self.incarnation = incarnation;
        context.prober.adjustHealthScore(1);
        context.outbox.broadcast(localAlive(incarnation, self.meta), self.name, null);
    }
}
