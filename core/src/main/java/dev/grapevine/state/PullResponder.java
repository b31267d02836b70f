package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import dev.grapevine.state.DeltaPacker.Backlog;
import dev.grapevine.state.StateMessage.Delta;
import dev.grapevine.state.StateMessage.Encoded;
import dev.grapevine.state.StateMessage.OriginVersion;
import dev.grapevine.state.StateMessage.Pull;
import dev.grapevine.wire.Fields;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Answers the pulls of peers ({@link DeltaPuller}), in turn. A pull that finds nothing new in a stream is held (long
 * polling), so the next updates leave as soon as they are here. A reply is packed in steps: the peer applies one while this
 * node packs the next, and other inputs get their turn in between.
 */
final class PullResponder {
    static final int HOLD_INTERVALS = 2; // outlasts a stream, which ends after one interval without writes
    private static final int STEP_BYTES = 64 << 10;
    private static final int MAX_STEPS_PER_INPUT = 8;

    /** A pull, or the rest of it. {@code pullId} is 0 for a gossip request, which gets one step at most. */
    private record Waiting(
            int pullId, int maxBytes, Map<Long, Long> versions, List<VersionRange> held, long untilNanos) {}

    /** A peer's last pull or keepalive. {@code pullId} is 0 if that pull was dropped, or its reply may have been lost. */
    private record Puller(int pullId, Set<Long> origins, long heardNanos) {}

    private final ReplicaContext context;
    private final Outbox outbox;
    private final DeltaPuller puller;
    private final Map<Address, Waiting> waiting = new LinkedHashMap<>();
    private final LinkedHashMap<Address, Puller> pullers = new LinkedHashMap<>(); // longest silent first
    private Fields buffer = Fields.growingWriter();

    PullResponder(ReplicaContext context, Outbox outbox, DeltaPuller puller) {
        this.context = context;
        this.outbox = outbox;
        this.puller = puller;
    }

    void onPull(Address from, Pull pull) {
        Map<Long, Long> versions = OriginVersion.byOrigin(pull.versions());
        Puller before = pullers.putLast(from, new Puller(pull.id(), versions.keySet(), context.nowNanos));
        if (pullers.size() > context.limits.get(Limit.WAITING_PULLS)) pullers.pollFirstEntry();
        if (pull.maxBytes() > 0) {
            add(from, pull.id(), Math.min(pull.maxBytes(), PullWindow.MAX_BYTES), versions, pull.held());
            if (!isWaiting(from, pull)) onReplyLost(from);
        } else if (!isWaiting(from, pull) && (before == null || before.pullId() != pull.id())) {
            // The peer takes other traffic for the reply, and would wait as long as that lasts. If a reply is under way
            // after all, it arrives first.
            outbox.sendBulk(from, new Delta(List.of(), false, pull.id(), 0), true);
        }
    }

    private boolean isWaiting(Address peer, Pull pull) {
        return waiting.get(peer) instanceof Waiting request && request.pullId() == pull.id();
    }

    /** Notes that a peer may never get the reply to its pull. Its next keepalive then gets an empty one. */
    void onReplyLost(Address peer) {
        pullers.computeIfPresent(peer, (key, last) -> new Puller(0, last.origins(), last.heardNanos()));
    }

    /**
     * Returns whether few enough others pull an origin from this node to offer it to this peer too. If not, the peer gets it from one
     * of them. On a slow link the writer is always ahead, so all members would otherwise end up pulling from it.
     */
    boolean hasRoomFor(Address peer, long origin) {
        forgetSilentPullers();
        int others = 0;
        for (Map.Entry<Address, Puller> other : pullers.entrySet())
            if (!other.getKey().equals(peer) && other.getValue().origins.contains(origin)) others++;
        return others < WriteSpreader.FANOUT;
    }

    private void forgetSilentPullers() {
        long sinceNanos = context.nowNanos - Followers.SILENT_INTERVALS * context.settings.intervalNanos();
        // One that waits for the bandwidth limit has no reason to call.
        pullers.entrySet()
                .removeIf(puller -> puller.getValue().heardNanos < sinceNanos && !waiting.containsKey(puller.getKey()));
    }

    /** Queues a gossip request that has to wait for the bandwidth limit. */
    void onRequest(Address from, Map<Long, Long> versions) {
        Waiting before = waiting.get(from);
        if (versions.isEmpty() || before != null && before.pullId() != 0) return;
        if (before != null) before.versions().forEach(versions::putIfAbsent);
        add(from, 0, PullWindow.MIN_BYTES, versions, List.of());
    }

    private void add(Address from, int pullId, int maxBytes, Map<Long, Long> versions, List<VersionRange> held) {
        if (context.limits.isReached(Limit.WAITING_PULLS, waiting.size()) && !waiting.containsKey(from))
            return; // the peer asks another one
        long untilNanos = context.nowNanos + HOLD_INTERVALS * context.settings.intervalNanos();
        waiting.put(from, new Waiting(pullId, maxBytes, versions, held, untilNanos));
    }

    /** Frees the memory of the last pulls and replies. */
    void trim() {
        forgetSilentPullers();
        buffer = Fields.growingWriter();
    }

    /** Answers the pulls that can be answered now. */
    void serve() {
        outbox.pullsAwaitBudget = false;
        if (waiting.isEmpty()) return;
        int steps = 0;
        // Smaller steps would spend much of the budget on headers.
        long minBytes = (long) Math.min(outbox.budget.capacity() / 2, STEP_BYTES);
        for (Address peer : List.copyOf(waiting.keySet())) {
            Waiting request = Objects.requireNonNull(waiting.get(peer));
            if (context.nowNanos < request.untilNanos() && awaitsStream(request)) {
                outbox.scheduleServe(request.untilNanos());
                continue;
            }
            if (request.pullId() == 0 && context.nowNanos > request.untilNanos() && waiting.size() > 1) {
                waiting.remove(peer); // the peer has asked another one by now
                continue;
            }
            long available = outbox.budget.available(context.nowNanos);
            outbox.pullsAwaitBudget = available < minBytes;
            if (outbox.pullsAwaitBudget || steps++ == MAX_STEPS_PER_INPUT) {
                if (outbox.pullsAwaitBudget) keepAlive();
                outbox.scheduleServe(outbox.budget.availableAtNanos(minBytes));
                return;
            }
            waiting.remove(peer);
            sendStep(peer, request, (int) Math.min(available, STEP_BYTES));
            outbox.pullsHadTurn = true;
        }
    }

    /** One large entry may use up the budget for long. Peers that timed out meanwhile would get their reply twice. */
    private void keepAlive() {
        long untilNanos = context.nowNanos + HOLD_INTERVALS * context.settings.intervalNanos();
        outbox.scheduleServe(untilNanos);
        waiting.replaceAll((peer, request) -> {
            if (request.pullId() == 0 || context.nowNanos < request.untilNanos()) return request;
            outbox.sendBulk(peer, new Delta(List.of(), true), true);
            return new Waiting(request.pullId(), request.maxBytes(), request.versions(), request.held(), untilNanos);
        });
    }

    private boolean awaitsStream(Waiting request) {
        boolean hasStream = false;
        for (Map.Entry<Long, Long> version : request.versions().entrySet()) {
            OriginLog log = context.store.logs.get(version.getKey());
            if (log != null && log.maxVersion > version.getValue()) return false;
            hasStream |= puller.hasStream(version.getKey());
        }
        return hasStream;
    }

    private void sendStep(Address to, Waiting request, int maxBytes) {
        DeltaPacker packer = new DeltaPacker(context.store, 2 * STEP_BYTES, false, buffer);
        List<Backlog> backlog = new ArrayList<>();
        for (Backlog ofOrigin : backlog(to, request.versions())) backlog.addAll(ofOrigin.without(request.held()));
        boolean fits = packer.pack(backlog, Math.min(maxBytes, request.maxBytes()));
        Map<Long, Long> versions = new LinkedHashMap<>(request.versions());
        packer.reachedVersions().forEach((origin, version) -> versions.merge(origin, version, Math::max));
        int restBytes = request.maxBytes() - (int) packer.packedBytes();
        boolean isLast = fits
                || request.maxBytes() <= maxBytes
                || restBytes <= 0
                || request.pullId() == 0
                || versions.equals(request.versions()); // only updates that arrived out of order are left
        for (Encoded delta : packer.finish(isLast ? request.pullId() : 0)) outbox.sendBulk(to, delta, true);
        if (isLast) return;
        waiting.put(to, new Waiting(request.pullId(), restBytes, versions, request.held(), context.nowNanos));
        outbox.scheduleServe(context.nowNanos);
    }

    /** Returns what a peer with these versions lacks. If it has missed collected tombstones, tells it so instead. */
    List<Backlog> backlog(Address peer, Map<Long, Long> versions) {
        List<Backlog> backlog = new ArrayList<>(versions.size());
        for (Map.Entry<Long, Long> version : versions.entrySet()) {
            OriginLog log = context.store.logs.get(version.getKey());
            long peerVersion = version.getValue();
            if (log == null || Math.max(log.maxVersion, log.lastVersion()) <= peerVersion) continue;
            if (peerVersion < log.collected) {
                Segment notice = Segment.collectedNotice(log.origin, peerVersion, log.collected);
                outbox.send(peer, new Delta(List.of(notice), false));
                return List.of();
            }
            backlog.add(new Backlog(log, Math.min(peerVersion, log.maxVersion)));
        }
        return backlog;
    }
}
