package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.DeltaPacker.Wanted;
import dev.grapevine.state.StateMessage.Delta;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Sends peers the updates they lack, within the byte budget, and applies the updates that peers send. */
final class Deltas {
    private static final int MAX_OWED = 256;
    private static final long BULK_BYTES = 256 << 10;
    private static final int MOST_SPREAD = 64; // updates
    private static final int RELAY_BYTES = 40; // head of a message to all members

    private final StateReplica replica;
    private final StateStore store;
    private final LinkedHashMap<Address, Owed> owed = new LinkedHashMap<>(); // peers that wait for our budget
    private long incompleteNanos; // when the last incomplete delta arrived, 0 for never
    private boolean overfull;

    /** The updates a peer waits for: by origin, the version it has. After {@code untilNanos} it asks another node. */
    private record Owed(Map<Long, Long> requests, long untilNanos) {}

    Deltas(StateReplica replica) {
        this.replica = replica;
        store = replica.store;
    }

    // ---- sending ----

    /** A peer requests updates. Those that wait already come first. */
    void request(Address from, Map<Long, Long> requests) {
        if (owed.isEmpty() && !isShort()) {
            serve(from, requests);
            return;
        }
        Owed before = owed.get(from);
        if (before != null) before.requests().forEach(requests::putIfAbsent);
        if (owed.size() < MAX_OWED || before != null)
            owed.put(from, new Owed(requests, replica.nowNanos + 2 * replica.settings.intervalNanos()));
        replica.timers.set(StateReplica.Timer.SERVE, replica.budget.whenNanos(quantum()));
    }

    /**
     * A peer lacks updates but has not requested them. Several nodes may notice at once. So when bytes are short this
     * node sends only a digest, and the peer requests the updates from one node. It sends nothing while others wait for
     * requested updates.
     */
    void offer(Address to, Map<Long, Long> gives) {
        if (hasSpareBytes()) serve(to, gives);
        else if (owed.isEmpty()) replica.scuttlebutt.sendDigest(to, gives.keySet());
    }

    /** Sends a peer the updates it lacks, within the budget. The peer requests the rest again. */
    private void serve(Address to, Map<Long, Long> requests) {
        List<Wanted> wanted = new ArrayList<>(requests.size());
        for (Map.Entry<Long, Long> want : requests.entrySet()) {
            OriginLog log = store.logs.get(want.getKey());
            long has = want.getValue();
            if (log == null || log.clock <= has && !log.hasBeyond()) continue;
            if (has < log.collected) { // the peer learns that it missed removals
                replica.send(to, new Delta(List.of(Segment.forgotten(log.origin, has, log.collected)), false));
                return;
            }
            wanted.add(new Wanted(log, Math.min(has, log.clock)));
        }
        if (wanted.isEmpty()) return;
        DeltaPacker packer = new DeltaPacker(store, replica.datagramBytes, false);
        boolean fits = packer.pack(wanted, Math.min(replica.budget.left(replica.nowNanos), BULK_BYTES));
        boolean inOrder = packer.packed().size() > DeltaPacker.MANY;
        for (StateMessage delta : packer.packed()) replica.send(to, delta, inOrder);
        replica.flow.exchanged(replica.nowNanos, !fits);
    }

    /**
     * Sends this node's newest small updates to all members at once. If one gets lost, exchanges repair it. Each member
     * passes such a message on to about one other, so all charge it to their budgets.
     *
     * @return whether it sent them
     */
    boolean spread() {
        List<Wanted> news = new ArrayList<>(2);
        boolean isSmall = true;
        for (Origin origin : List.of(replica.facts, replica.shared)) {
            OriginLog log = store.logs.get(origin);
            if (log == null || log.clock == log.spread) continue;
            Wanted wanted = new Wanted(log, log.spread);
            isSmall &= wanted.pending() <= MOST_SPREAD;
            for (StateKey key : log.after(log.spread).values())
                isSmall = isSmall && store.known(key).isSmall();
            news.add(wanted);
            log.spread = log.clock;
        }
        if (replica.members.others().isEmpty()) return false;
        // When bytes are short, exchanges are cheaper: they skip what has been overwritten.
        if (news.isEmpty() || !isSmall || !hasSpareBytes()) return false;
        DeltaPacker packer = new DeltaPacker(store, replica.datagramBytes - RELAY_BYTES, true);
        if (!packer.pack(news, replica.datagramBytes) || packer.packed().size() > 1) return false;
        replica.sendToAll(packer.packed().getFirst());
        return true;
    }

    /** Fewest bytes worth sending: a shorter delta costs the receiver a comparison to request the rest. */
    long quantum() {
        return Math.min(replica.datagramBytes, (long) (replica.budget.most() / 2));
    }

    /** Whether more than half of the budget is left. */
    boolean hasSpareBytes() {
        return 2 * replica.budget.left(replica.nowNanos) > replica.budget.most();
    }

    boolean isShort() {
        return replica.budget.left(replica.nowNanos) < quantum();
    }

    boolean isOwing() {
        return !owed.isEmpty();
    }

    void serveOwed() {
        while (!owed.isEmpty() && !isShort()) {
            Map.Entry<Address, Owed> first = owed.pollFirstEntry();
            Owed each = first.getValue();
            if (each.untilNanos() >= replica.nowNanos || owed.isEmpty()) serve(first.getKey(), each.requests());
        }
    }

    // ---- receiving ----

    void received(Address from, Delta delta) {
        long limit = replica.settings.maxBytes();
        if (store.contents.bytes() > 2 * limit) {
            if (!overfull) replica.publish(new StateEvent.CapacityExceeded(store.contents.bytes(), limit));
            overfull = true;
            return;
        }
        overfull = false;
        replica.spent(delta.relayedBytes());
        boolean news = false;
        boolean missed = false;
        Set<StateKey> earlier = new HashSet<>(); // only looked up
        for (Segment segment : delta.segments()) {
            Origin origin = segment.origin();
            if (origin.equals(replica.facts) || origin.equals(replica.shared)) { // our own
                replica.refutes(origin.hash(), segment.last());
                continue;
            }
            if (!replica.members.include(origin)) {
                replica.scuttlebutt.isStranger(origin);
                continue;
            }
            OriginLog log = store.logs.of(origin);
            long before = log.term();
            missed |= segment.forgotten() > log.complete;
            store.apply(segment, earlier);
            if (log.term() == before) continue;
            log.changedNanos = replica.nowNanos;
            replica.scuttlebutt.arrived(origin);
            news = true;
        }
        if (missed) replica.repairs.missed(from);
        if (news) replica.advanced(delta.relayedBytes() > 0);
        if (!delta.more()) return;
        incompleteNanos = replica.nowNanos;
        replica.scuttlebutt.compareAll(from);
    }

    /** Whether updates of an origin may be missing that will not arrive on their own. */
    boolean isStuck(OriginLog log) {
        long patienceNanos = 10 * replica.settings.intervalNanos();
        // Much is still on its way. A comparison now would have it sent twice.
        if (incompleteNanos > 0 && replica.nowNanos - incompleteNanos <= patienceNanos) return false;
        // Updates of this origin still arrive and mostly fill the gap.
        return (log.isUnsure() || log.ended && log.hasBeyond()) && replica.nowNanos - log.changedNanos > patienceNanos;
    }
}
