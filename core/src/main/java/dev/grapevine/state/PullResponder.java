package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.StateMessage.Encoded;
import dev.grapevine.state.StateMessage.OriginVersion;
import dev.grapevine.state.StateMessage.Pull;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Answers the pulls of peers ({@link DeltaPuller}), in turn. A pull that finds nothing new in a stream is held (long
 * polling), so the next updates leave as soon as they are here.
 */
final class PullResponder {
    private static final int MAX_WAITING = 256;
    private static final int HOLD_INTERVALS = 2;
    private static final int MESSAGE_BYTES = 64 << 10;

    /** @param pullId 0 for a request, which has no pull's guarantee of a reply */
    private record Waiting(int pullId, int maxBytes, Map<Long, Long> versions, long untilNanos) {}

    private final StateReplica replica;
    private final Map<Address, Waiting> waiting = new LinkedHashMap<>();
    private boolean awaitsBudget;
    private boolean hadTurn;

    PullResponder(StateReplica replica) {
        this.replica = replica;
    }

    void onPull(Address from, Pull pull) {
        add(from, pull.id(), Math.min(pull.maxBytes(), PullWindow.MAX_BYTES), OriginVersion.byOrigin(pull.versions()));
    }

    /** Queues a gossip request that has to wait for the bandwidth limit. */
    void onRequest(Address from, Map<Long, Long> versions) {
        Waiting before = waiting.get(from);
        if (versions.isEmpty() || before != null && before.pullId() != 0) return;
        if (before != null) before.versions().forEach(versions::putIfAbsent);
        add(from, 0, PullWindow.MIN_BYTES, versions);
    }

    private void add(Address from, int pullId, int maxBytes, Map<Long, Long> versions) {
        if (waiting.size() >= MAX_WAITING && !waiting.containsKey(from)) return; // the peer asks another one
        long untilNanos = replica.nowNanos + HOLD_INTERVALS * replica.settings.intervalNanos();
        waiting.put(from, new Waiting(pullId, maxBytes, versions, untilNanos));
    }

    /** Returns whether pulls wait for the bandwidth limit. */
    boolean awaitsBudget() {
        return awaitsBudget;
    }

    /** Returns whether other bulk traffic may go first. It may once after each reply, and whenever no pull waits. */
    boolean yieldTurn() {
        boolean yields = !awaitsBudget || hadTurn;
        hadTurn = false;
        return yields;
    }

    /** Answers the pulls that can be answered now. */
    void serve() {
        awaitsBudget = false;
        long sentBytes = 0;
        // Smaller replies would spend much of the budget on pulls.
        long minBytes = (long) Math.min(replica.budget.capacity() / 2, PullWindow.MAX_BYTES);
        for (Iterator<Map.Entry<Address, Waiting>> iterator = waiting.entrySet().iterator(); iterator.hasNext(); ) {
            Map.Entry<Address, Waiting> next = iterator.next();
            Waiting request = next.getValue();
            if (replica.nowNanos < request.untilNanos() && awaitsStream(request)) {
                replica.scheduleServe(request.untilNanos());
                continue;
            }
            if (request.pullId() == 0 && replica.nowNanos > request.untilNanos() && iterator.hasNext()) {
                iterator.remove(); // the peer has asked another one by now
                continue;
            }
            long available = replica.budget.available(replica.nowNanos);
            awaitsBudget = available < minBytes;
            if (awaitsBudget || sentBytes >= PullWindow.MAX_BYTES) { // other inputs must get their turn
                replica.scheduleServe(replica.budget.availableAtNanos(minBytes));
                return;
            }
            sentBytes += reply(next.getKey(), request, available);
            hadTurn = true;
            iterator.remove();
        }
    }

    private boolean awaitsStream(Waiting request) {
        boolean hasStream = false;
        for (Map.Entry<Long, Long> version : request.versions().entrySet()) {
            OriginLog log = replica.store.logs.get(version.getKey());
            if (log != null && log.maxVersion > version.getValue()) return false;
            hasStream |= replica.hasStream(version.getKey());
        }
        return hasStream;
    }

    /** Returns the bytes sent. */
    private long reply(Address to, Waiting request, long availableBytes) {
        DeltaPacker packer = new DeltaPacker(replica.store, MESSAGE_BYTES, false);
        packer.pack(
                replica.deltas.backlog(to, request.versions()),
                Math.min(availableBytes, request.maxBytes()),
                request.pullId());
        long bytes = 0;
        for (Encoded delta : packer.packed()) {
            replica.sendBulk(to, delta, true);
            bytes += delta.bytes().length;
        }
        return bytes;
    }
}
