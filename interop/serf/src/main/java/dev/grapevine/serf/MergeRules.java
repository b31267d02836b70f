package dev.grapevine.serf;

import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Status;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.NodeAddress;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.memberlist.Timings;
import dev.grapevine.serf.memberlist.Versions;
import dev.grapevine.serf.msgpack.Bytes;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Applies alive, suspect and dead messages to the node table. Source: hashicorp/memberlist, state.go, aliveNode,
 * suspectNode, deadNode, refute. Deviations, none of them visible on the wire:
 *
 * <ul>
 *   <li>Nobody can refute the highest incarnation, so messages that claim it are dropped.
 *   <li>A dead node's incarnation follows later verdicts, so that an older alive message cannot revive it.
 *   <li>A reaped node that others call alive comes back only if it answers a ping.
 *   <li>A dead node that others call alive receives our verdict, so that it can refute.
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

    /** Messages dropped because no honest node sends them. */
    long dropped() {
        return dropped;
    }

    long incarnation() {
        return incarnation;
    }

    boolean isLeaving() {
        return leaving;
    }

    /** Announces ourselves anew, with the next incarnation. */
    void announce(@Nullable Bytes meta, @Nullable Runnable finished) {
        incarnation++;
        Message.Alive alive = own(incarnation, meta);
        Node self = context.nodes.get(context.settings.name);
        if (self == null) {
            self = new Node(context.settings.name, context.settings.address, meta, context.versions);
            context.nodes.add(self);
        }
        accept(self, alive, context.settings.address, context.versions, finished);
    }

    private Message.Alive own(long incarnation, @Nullable Bytes meta) {
        NodeAddress address = context.settings.address;
        return new Message.Alive(
                incarnation, context.settings.name, address.ip(), address.port(), meta, context.versions.bytes());
    }

    /** {@code vouched}: the node itself has just answered us. */
    void alive(Message.Alive alive, boolean vouched) {
        boolean self = context.isSelf(alive.node());
        if (self && leaving) return;
        int port = alive.port() == 0 ? context.settings.bindPort : alive.port();
        NodeAddress address = NodeAddress.of(alive.addr(), port);
        Versions versions = Versions.of(alive.vsn());
        if (alive.node().isEmpty() || address == null || versions == null || alive.incarnation() == MAX_INCARNATION) {
            dropped++;
            return;
        }
        if (versions.protocolMin() == 0
                || versions.protocolMax() == 0
                || versions.protocolMin() > versions.protocolMax()
                || !context.delegate.allows(alive.node(), address, alive.meta())) {
            dropped++;
            return;
        }
        Node node = context.nodes.get(alive.node());
        if (node == null) {
            if (alive.incarnation() == 0) return; // every node starts at 1, and 0 could not become alive
            if (!vouched && context.graveyard.get(alive.node(), alive.incarnation()) != null) {
                context.prober.vouch(alive, address);
                return;
            }
            node = new Node(alive.node(), address, alive.meta(), versions);
            node.stateChangeNanos = context.now();
            context.nodes.add(node);
            context.graveyard.forget(alive.node());
        }
        boolean reclaimed = false;
        if (!node.address.address().equals(address.address())) {
            // The name of a dead node is free. By default the reference refuses it until the node is reaped.
            boolean dead = node.state == PushPull.State.DEAD && context.now() - node.stateChangeNanos > RECLAIM_NANOS;
            reclaimed = !self && (dead || node.state == PushPull.State.LEFT);
            if (!reclaimed) {
                context.conflicts.onConflict(node, address);
                return;
            }
        }
        if (!reclaimed && (self ? alive.incarnation() < node.incarnation : alive.incarnation() <= node.incarnation)) {
            if (node.state == PushPull.State.DEAD) context.prober.confront(node);
            return;
        }
        if (self) {
            Versions known = node.versions;
            boolean same = alive.incarnation() == node.incarnation
                    && Objects.equals(orEmpty(alive.meta()), orEmpty(node.meta))
                    && versions.bytes().equals(known.bytes()); // not equals(), which the JVM makes at each start
            if (!same) refute(node, alive.incarnation());
            return;
        }
        accept(node, alive, address, versions, null);
    }

    private static Bytes orEmpty(@Nullable Bytes bytes) {
        return bytes == null ? Bytes.EMPTY : bytes;
    }

    private void accept(
            Node node, Message.Alive alive, NodeAddress address, Versions versions, @Nullable Runnable finished) {
        boolean suspected = endSuspicion(node);
        Message.Alive repeated = new Message.Alive(
                alive.incarnation(), alive.node(), address.ip(), address.port(), alive.meta(), alive.vsn());
        context.outbox.broadcast(repeated, node.name, finished);
        boolean back = node.isGone();
        boolean changed = !Objects.equals(orEmpty(node.meta), orEmpty(alive.meta()));
        node.incarnation = alive.incarnation();
        node.meta = alive.meta();
        node.versions = versions;
        context.nodes.move(node, address);
        context.nodes.turn(node, PushPull.State.ALIVE, context.now());
        if (suspected) context.delegate.onRefuted(node);
        if (back) context.delegate.onJoin(node);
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
        Suspicion running = node.suspicion;
        if (running != null) {
            if (!running.confirm(suspect.from())) return;
            context.outbox.broadcast(suspect, node.name, null);
            context.timers.set(new Timer.SuspicionExpiry(node.name), Math.max(context.now(), running.deadlineNanos()));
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
        context.nodes.turn(node, PushPull.State.SUSPECT, context.now());
        node.incarnation = suspect.incarnation();
        startSuspicion(node, suspect.from());
        String note = suspect.from() + " got no answer from " + node.name;
        context.delegate.onSuspected(node, evidence(node, Status.SUSPECT, suspect.from(), List.of(), 0, note));
    }

    private void startSuspicion(Node node, String accuser) {
        Timings timings = context.settings.timings;
        long min = Suspicion.minNanos(timings.suspicionMult(), context.nodes.size(), timings.probeNanos());
        // Only living nodes can confirm. The reference counts dead ones too, and waits for them in vain.
        int expected = timings.suspicionMult() - 2;
        if (context.nodes.living() - 2 < expected) expected = 0;
        Suspicion suspicion = new Suspicion(accuser, expected, min, min * timings.suspicionMaxMult(), context.now());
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
            context.outbox.broadcast(dead, node.name, context.departure::leaveSent);
        } else context.outbox.broadcast(dead, node.name, null);
        Suspicion suspicion = node.suspicion;
        endSuspicion(node);
        node.incarnation = dead.incarnation();
        boolean left = dead.from().equals(dead.node());
        context.nodes.turn(node, left ? PushPull.State.LEFT : PushPull.State.DEAD, context.now());
        List<String> accusers = suspicion == null ? List.of() : suspicion.accusers();
        String note = suspicion == null
                ? dead.from() + " declared " + node.name + " dead"
                : "suspected for " + (context.now() - suspicion.startNanos()) / 1_000_000 + " ms by "
                        + String.join(", ", accusers);
        Status status = left ? Status.LEFT : Status.FAILED;
        context.members.onLeave(
                node, evidence(node, status, dead.from(), accusers, context.prober.healthScore(), note));
    }

    private Evidence evidence(Node node, Status status, String source, List<String> accusers, int health, String note) {
        List<String> others =
                accusers.stream().filter(each -> !each.equals(source)).toList();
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
                note);
    }

    /** Leaves: from now on we do not refute our own death. False if we left already. */
    boolean leave() {
        if (leaving) return false;
        leaving = true;
        Node self = context.nodes.get(context.settings.name);
        if (self != null) dead(new Message.Dead(self.incarnation, self.name, self.name));
        return true;
    }

    /** The current announcement of this node. */
    Message.Alive own() {
        Node self = context.nodes.get(context.settings.name);
        return own(incarnation, self == null ? null : self.meta);
    }

    /** Makes our next announcement beat incarnation {@code other}. */
    void outbid(long other) {
        if (other < MAX_INCARNATION) incarnation = Math.max(incarnation, other);
    }

    private void refute(Node self, long accused) {
        if (++incarnation <= accused) incarnation = accused + 1;
        if (incarnation >= MAX_INCARNATION) incarnation = MAX_INCARNATION;
        self.incarnation = incarnation;
        context.prober.doubt(1);
        context.outbox.broadcast(own(incarnation, self.meta), self.name, null);
    }
}
