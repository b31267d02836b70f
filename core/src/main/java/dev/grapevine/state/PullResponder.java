package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.StateMessage.Encoded;
import dev.grapevine.state.StateMessage.OriginVersion;
import dev.grapevine.state.StateMessage.Pull;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Answers the pulls of peers ({@link DeltaPuller}), in turn. A pull that finds nothing new in a stream is held (long
 * polling), so the next updates leave as soon as they are here. A reply is packed in steps: the peer applies one while this
 * node packs the next, and other inputs get their turn in between.
 */
final class PullResponder {
    private static final int MAX_WAITING = 256;
    private static final int HOLD_INTERVALS = 2;
    private static final int STEP_BYTES = 64 << 10;
    private static final int MAX_STEPS_PER_INPUT = 8;

    /** A pull, or the rest of it. {@code pullId} is 0 for a gossip request, which gets one step at most. */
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

    /** Returns whether other bulk traffic may go first. It may once after each step, and whenever no pull waits. */
    boolean yieldTurn() {
        boolean yields = !awaitsBudget || hadTurn;
        hadTurn = false;
        return yields;
    }

    /** Answers the pulls that can be answered now. */
    void serve() {
        awaitsBudget = false;
        if (waiting.isEmpty()) return;
        int steps = 0;
        // Smaller steps would spend much of the budget on headers.
        long minBytes = (long) Math.min(replica.budget.capacity() / 2, STEP_BYTES);
        for (Address peer : List.copyOf(waiting.keySet())) {
            Waiting request = Objects.requireNonNull(waiting.get(peer));
            if (replica.nowNanos < request.untilNanos() && awaitsStream(request)) {
                replica.scheduleServe(request.untilNanos());
                continue;
            }
            if (request.pullId() == 0 && replica.nowNanos > request.untilNanos() && waiting.size() > 1) {
                waiting.remove(peer); // the peer has asked another one by now
                continue;
            }
            long available = replica.budget.available(replica.nowNanos);
            awaitsBudget = available < minBytes;
            if (awaitsBudget || steps++ == MAX_STEPS_PER_INPUT) {
                replica.scheduleServe(replica.budget.availableAtNanos(minBytes));
                return;
            }
            waiting.remove(peer);
            sendStep(peer, request, (int) Math.min(available, STEP_BYTES));
            hadTurn = true;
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

    private void sendStep(Address to, Waiting request, int maxBytes) {
        DeltaPacker packer = new DeltaPacker(replica.store, 2 * STEP_BYTES, false);
        boolean fits =
                packer.pack(replica.deltas.backlog(to, request.versions()), Math.min(maxBytes, request.maxBytes()));
        Map<Long, Long> versions = new LinkedHashMap<>(request.versions());
        packer.reachedVersions().forEach((origin, version) -> versions.merge(origin, version, Math::max));
        boolean isLast = fits
                || request.maxBytes() <= maxBytes
                || request.pullId() == 0
                || versions.equals(request.versions()); // only updates that arrived out of order are left
        for (Encoded delta : packer.finish(isLast ? request.pullId() : 0)) replica.sendBulk(to, delta, true);
        if (isLast) return;
        waiting.put(to, new Waiting(request.pullId(), request.maxBytes() - maxBytes, versions, replica.nowNanos));
        replica.scheduleServe(replica.nowNanos);
    }
}
