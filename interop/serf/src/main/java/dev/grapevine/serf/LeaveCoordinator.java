package dev.grapevine.serf;

import dev.grapevine.core.RejectionReason;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.wire.SerfMessage;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Runs the graceful leave and force-leave, and tracks broadcasts whose completion a command depends on. Source:
 * hashicorp/serf, serf/serf.go, Leave and RemoveFailedNode.
 */
final class LeaveCoordinator {
    /**
     * How far a force-leave's Lamport time is set ahead of the local clock. Serf agents increment the time of a left
     * member with every push/pull, so theirs may exceed any we have seen, and they drop an intent that is not newer.
     */
    private static final long FORCE_LEAVE_LTIME_OFFSET = 16;

    private static final int MAX_DIRECT_SENDS = 64;
    /** How long the node keeps answering probes after it has left. */
    static final long LEAVE_PROPAGATE_NANOS = 1_000_000_000L;

    private enum Phase {
        ACTIVE,
        INTENT,
        DEAD,
        PROPAGATE,
        LEFT
    }

    /** A broadcast in progress. Exactly one of its callbacks runs. */
    private record PendingBroadcast(Runnable onSent, Runnable onTimeout) {}

    private final SerfContext context;
    private final Map<Long, PendingBroadcast> pendingBroadcasts = new LinkedHashMap<>();
    private Phase phase = Phase.ACTIVE;
    private long nextOperation;
    private long leaveCommand;

    LeaveCoordinator(SerfContext context) {
        this.context = context;
    }

    boolean isLeaving() {
        return phase != Phase.ACTIVE;
    }

    boolean hasLeft() {
        return phase == Phase.LEFT;
    }

    /** Tracks a broadcast until the broadcast timeout. Returns the operation id to pass to {@link #finished}. */
    long trackBroadcast(Runnable onSent, Runnable onTimeout) {
        long operation = nextOperation++;
        pendingBroadcasts.put(operation, new PendingBroadcast(onSent, onTimeout));
        context.timers.set(
                new Timer.BroadcastTimeout(operation), context.now() + context.settings.broadcastTimeoutNanos);
        return operation;
    }

    void finished(long operation) {
        PendingBroadcast pending = pendingBroadcasts.remove(operation);
        if (pending == null) return;
        context.timers.cancel(new Timer.BroadcastTimeout(operation));
        pending.onSent.run();
    }

    void timedOut(long operation) {
        PendingBroadcast pending = pendingBroadcasts.remove(operation);
        if (pending != null) pending.onTimeout.run();
    }

    void forceLeave(long id, String node, boolean prune) {
        boolean self = context.isSelf(node);
        long lTime = context.memberClock.time() + FORCE_LEAVE_LTIME_OFFSET;
        context.memberClock.witness(lTime);
        SerfMessage.Leave intent = new SerfMessage.Leave(lTime, node, prune);
        // Check before the intent marks the member as leaving: if it is the only peer and is in fact alive, it must
        // receive the intent to refute it.
        boolean hasPeers = context.members.hasOthersAlive();
        if (!self) context.members.onLeaveIntent(intent, isLeaving(), () -> {});
        if (!hasPeers || self) {
            context.complete(id, SerfCommand.Done.DONE);
            return;
        }
        long operation = trackBroadcast(
                () -> context.complete(id, SerfCommand.Done.DONE),
                () -> context.reject(id, RejectionReason.UNAVAILABLE, "timed out broadcasting node removal"));
        context.intentQueue.add(intent.encode(), null, () -> finished(operation));
    }

    /**
     * Sends the leave intent first and the dead message later. A peer that saw only the latter would report a failure.
     */
    void leave(long id) {
        if (phase != Phase.ACTIVE) {
            context.reject(id, RejectionReason.CLOSED, "Leave already in progress");
            return;
        }
        leaveCommand = id;
        phase = Phase.INTENT;
        context.snapshotter.onLeave();
        if (context.memberlist.isInactive()) {
            // Another node holds our name, and the members would take whatever we announce as its leave.
            phase = Phase.PROPAGATE;
            step();
            return;
        }
        SerfMessage.Leave intent = new SerfMessage.Leave(context.memberClock.increment(), context.settings.name, false);
        context.members.onLeaveIntent(intent, true, () -> {});
        if (!context.members.hasOthersAlive()) {
            broadcastDead();
            return;
        }
        context.intentQueue.add(intent.encode(), null, null);
        sendDirectly(intent.encode());
        context.timers.set(Timer.Singleton.LEAVE_STEP, context.now() + intentHeadStartNanos());
    }

    /**
     * Sends the intent directly to up to 64 members. In a small cluster, gossip misses a member about once in 200
     * times, and that member would report a failure. In a large cluster, starting from many members speeds up the
     * spread.
     */
    private void sendDirectly(Bytes intent) {
        for (Node peer : context.nodes.sample(MAX_DIRECT_SENDS, node -> context.members.isAlivePeer(node.name)))
            context.outbox.sendUser(peer.address.address(), intent);
    }

    /**
     * Returns the delay between the intent and the dead message. They take different routes, and a member that receives
     * the dead message first reports a failure. The intent gets a head start of two gossip rounds if it was sent
     * directly to every member, otherwise four. The final propagation delay is shortened by the same time, at most by
     * half.
     */
    private long intentHeadStartNanos() {
        int rounds = context.members.size() <= MAX_DIRECT_SENDS ? 2 : 4;
        return rounds * context.settings.timings.gossipNanos();
    }

    private void broadcastDead() {
        phase = Phase.DEAD;
        context.rules.leave();
        long timeout = context.members.hasOthersAlive() ? context.settings.broadcastTimeoutNanos : 0;
        context.timers.set(Timer.Singleton.LEAVE_STEP, context.now() + timeout);
    }

    /** Called when the local node's dead message has been broadcast. */
    void leaveSent() {
        if (phase == Phase.DEAD) step();
    }

    void step() {
        if (phase == Phase.INTENT) {
            broadcastDead();
            return;
        }
        if (phase == Phase.DEAD) {
            phase = Phase.PROPAGATE;
            long delay = LEAVE_PROPAGATE_NANOS;
            long remaining = Math.max(delay - intentHeadStartNanos(), delay / 2);
            context.timers.set(Timer.Singleton.LEAVE_STEP, context.now() + remaining);
            return;
        }
        if (phase != Phase.PROPAGATE) return;
        context.coalescer.flushMembers();
        context.coalescer.flushUserEvents();
        context.snapshotter.writeClock();
        phase = Phase.LEFT;
        context.complete(leaveCommand, SerfCommand.Done.DONE);
    }
}
