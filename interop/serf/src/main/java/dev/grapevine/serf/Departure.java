package dev.grapevine.serf;

import dev.grapevine.serf.msgpack.Bytes;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Lets this node leave in steps, and forces failed members out. Also waits until broadcasts have been sent. Source:
 * hashicorp/serf, serf/serf.go, Leave and RemoveFailedNode.
 */
final class Departure {
    /**
     * How far the Lamport time of a forced leave is ahead of our clock. Agents of the reference raise the time of a
     * member that left with every full exchange. Their times may be ahead of all that we have seen, and they drop an
     * intent that is not newer.
     */
    private static final long AHEAD = 16;

    private static final int MAX_DIRECT = 64;
    /** How long a node that left keeps answering. */
    static final long LEAVE_PROPAGATE_NANOS = 1_000_000_000L;

    private enum Phase {
        HERE,
        INTENT,
        DEAD,
        PROPAGATE,
        OVER
    }

    /**
     * {@code sent} runs when the broadcast has been sent, {@code late} when it timed out. Without {@code late},
     * {@code sent} runs in both cases.
     */
    private record Awaited(Runnable sent, @Nullable Runnable late) {}

    private final SerfContext context;
    private final Map<Long, Awaited> awaited = new LinkedHashMap<>();
    private Phase phase = Phase.HERE;
    private long nextOperation;
    private long leaveCommand;

    Departure(SerfContext context) {
        this.context = context;
    }

    boolean isLeaving() {
        return phase != Phase.HERE;
    }

    boolean isOver() {
        return phase == Phase.OVER;
    }

    /** Waits for a broadcast, at most for the broadcast timeout. Returns the operation to pass to {@link #finished}. */
    long await(Runnable sent, @Nullable Runnable late) {
        long operation = nextOperation++;
        awaited.put(operation, new Awaited(sent, late));
        context.timers.set(
                Timer.Kind.BROADCAST_TIMEOUT.of(operation), context.now() + context.settings.broadcastTimeoutNanos);
        return operation;
    }

    void finished(long operation) {
        Awaited one = awaited.remove(operation);
        if (one == null) return;
        context.timers.cancel(Timer.Kind.BROADCAST_TIMEOUT.of(operation));
        one.sent.run();
    }

    void timedOut(long operation) {
        Awaited one = awaited.remove(operation);
        if (one == null) return;
        if (one.late == null) one.sent.run();
        else one.late.run();
    }

    void forceLeave(long id, String node, boolean prune) {
        boolean own = context.isSelf(node);
        long lTime = context.memberClock.time() + AHEAD;
        context.memberClock.witness(lTime);
        SerfMessage.Leave intent = new SerfMessage.Leave(lTime, node, prune);
        // Checked before the intent marks the member as leaving. If it is the only other one and alive after all, it
        // must receive the intent to refute it.
        boolean others = context.members.hasOthersAlive();
        if (!own) context.members.leaveIntent(intent, isLeaving(), () -> {});
        if (!others || own) {
            context.answer(id, SerfCommand.Done.DONE);
            return;
        }
        long operation = await(
                () -> context.answer(id, SerfCommand.Done.DONE),
                () -> context.refuse(id, "timed out broadcasting node removal"));
        context.intentQueue.add(intent.encoded(), null, () -> finished(operation));
    }

    /**
     * Sends the intent first and the death notice later. A peer that received only the notice would report a failure.
     */
    void leave(long id) {
        if (phase != Phase.HERE) {
            context.refuse(id, "Leave already in progress");
            return;
        }
        leaveCommand = id;
        phase = Phase.INTENT;
        context.snapshot.onLeave();
        SerfMessage.Leave intent = new SerfMessage.Leave(context.memberClock.increment(), context.settings.name, false);
        context.members.leaveIntent(intent, true, () -> {});
        if (!context.members.hasOthersAlive()) {
            die();
            return;
        }
        context.intentQueue.add(intent.encoded(), null, null);
        sendToMany(intent.encoded());
        context.timers.set(Timer.Only.LEAVE_STEP, context.now() + spreadNanos());
    }

    /**
     * Sends the intent directly to up to 64 context.members. In a small cluster gossip misses a member once in two hundred
     * times, and that member would report a failure. In a large one gossip needs seconds to reach the last members, and
     * less when so many start.
     */
    private void sendToMany(Bytes intent) {
        for (Node each : context.nodes.sample(MAX_DIRECT, node -> !context.isSelf(node.name) && isAlive(node.name)))
            context.outbox.sendUser(each.address.address(), intent);
    }

    private boolean isAlive(String name) {
        MemberTable.Entry entry = context.members.get(name);
        return entry != null && entry.status == MemberStatus.ALIVE;
    }

    /**
     * Time between the intent and the death notice, nanoseconds. The notice takes other routes, and a member that
     * receives it first reports a failure. So the intent has two rounds of gossip for itself if every member got it
     * directly, else four. The propagation delay at the end gets shorter by this time, at most by half.
     */
    private long spreadNanos() {
        int rounds = context.members.size() <= MAX_DIRECT ? 2 : 4;
        return rounds * context.settings.timings.gossipNanos();
    }

    private void die() {
        phase = Phase.DEAD;
        context.rules.leave();
        long wait = context.members.hasOthersAlive() ? context.settings.broadcastTimeoutNanos : 0;
        context.timers.set(Timer.Only.LEAVE_STEP, context.now() + wait);
    }

    /** The death notice has been sent. */
    void leaveSent() {
        if (phase == Phase.DEAD) step();
    }

    void step() {
        if (phase == Phase.INTENT) {
            die();
            return;
        }
        if (phase == Phase.DEAD) {
            phase = Phase.PROPAGATE;
            long delay = LEAVE_PROPAGATE_NANOS;
            long rest = Math.max(delay - spreadNanos(), delay / 2);
            context.timers.set(Timer.Only.LEAVE_STEP, context.now() + rest);
            return;
        }
        if (phase != Phase.PROPAGATE) return;
        context.coalescer.flushAll();
        context.snapshot.clock();
        phase = Phase.OVER;
        context.answer(leaveCommand, SerfCommand.Done.DONE);
    }
}
