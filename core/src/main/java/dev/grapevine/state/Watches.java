package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.Convergence;
import dev.grapevine.membership.Member;
import dev.grapevine.state.StateMessage.Mark;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Learns which members have which updates.
 *
 * <p>A watch is a cut (versions of some origins) with one bit for each member of a view. A member sets its own bit once
 * it has seen the cut. A new watch travels along a tree, and the bits return the same way. If that fails, nodes gossip
 * the watch and join the bits. So no node needs N messages, and a set bit stays true for as long as that member's process
 * lives. Waits for updates, convergence, and the forgetting of removals
 * all use watches.
 */
final class Watches {
    private static final int MAX_WATCHES = 1024;
    private static final int MAX_OWN = 8;
    private static final int MAX_WAITS = 10_000;
    private static final int MAX_UNSEEN = 4096;
    private static final int MAX_CUT = 64; // origins in one cut
    private static final int BRANCHES = 8;
    private static final long FOLLOW_NANOS = 60_000_000_000L;
    private static final long REMEMBER_NANOS = 60_000_000_000L;
    private static final long LONGEST_CHANCE_NANOS = 5_000_000_000L;

    private final StateReplica replica;
    private final StateStore store;
    private final Map<Long, Watch> watches = new LinkedHashMap<>();
    private final List<Wait> waits = new ArrayList<>();
    private final Deque<Unseen> unseen = new ArrayDeque<>(); // own writes that some member may lack, oldest first
    private final List<Origin> origins = new ArrayList<>(); // all origins of this node's process
    private View view;
    private long followUntilNanos = Long.MIN_VALUE;
    private long followSinceNanos;
    private long garbageSinceNanos = Long.MAX_VALUE;
    private long usualNanos; // from the first message of a watch until all members have its cut
    private @Nullable Watch collecting;
    private @Nullable Convergence reported;

    private static final class Watch {
        final long id;
        final List<Mark> cut;
        final VersionVector own; // the cut by origin, if this node asks; else empty
        final long sinceNanos;
        BitSet bits = new BitSet();
        int fruitless;
        long nextNanos;
        long changedNanos;
        int next; // members below this one in the tree

        @Nullable
        Address asker; // wants an answer once all of them have the cut

        Watch(long id, List<Mark> cut, VersionVector own, long nowNanos) {
            this.id = id;
            this.cut = cut;
            this.own = own;
            sinceNanos = nowNanos;
            changedNanos = nowNanos;
        }

        boolean isOwn() {
            return own.size() > 0;
        }
    }

    private static final class Wait {
        final long id;
        final int members;
        LocalWrite update;
        boolean viewChanged;

        Wait(long id, LocalWrite update, int members) {
            this.id = id;
            this.update = update;
            this.members = members;
        }
    }

    private record Unseen(Origin origin, long version, long nanos) {}

    Watches(StateReplica replica) {
        this.replica = replica;
        store = replica.store;
        view = new View(List.of(), replica.facts.node());
        origins.add(replica.facts);
        origins.add(replica.shared);
    }

    /** This node's writes have new origins, and the facts of the old origin {@code facts} were written again. */
    void renamed(Origin facts) {
        origins.remove(facts);
        origins.addFirst(replica.facts);
        origins.add(replica.shared);
        unseen.removeIf(each -> each.origin().equals(facts));
        watches.values().removeIf(each -> each.own.get(facts) > 0);
        for (Wait wait : waits) {
            wait.update = present(wait.update);
            wait.viewChanged = false;
        }
    }

    /** If the awaited fact was written again, its new version. */
    private LocalWrite present(LocalWrite update) {
        Origin origin = update.origin();
        boolean again = origin.node().equals(replica.facts.node()) && origin.runId() < replica.facts.runId();
        return again ? new LocalWrite(update.key(), replica.facts, store.visibleVersion(replica.facts)) : update;
    }

    // ---- new watches ----

    /** Waits until so many members have an update of this node; see {@link StateCommand.AwaitReplication}. */
    void await(long id, LocalWrite awaited, int members) {
        LocalWrite update = present(awaited);
        if (!origins.contains(update.origin()))
            throw new IllegalArgumentException("only the node that made the update can wait for it");
        if (update.version() > store.visibleVersion(update.origin()))
            throw new IllegalArgumentException("there is no such update");
        if (members > view.size())
            throw new IllegalArgumentException("the view has " + view.size() + " members, fewer than " + members);
        if (members < -1) throw new IllegalArgumentException(members + " is no number of members");
        if (waits.size() >= MAX_WAITS)
            throw new IllegalArgumentException(waits.size() + " waits are open, the limit is " + MAX_WAITS);
        waits.add(new Wait(id, update, members));
        settle();
        begin();
        if (!waits.isEmpty()) soon();
    }

    void follow() {
        if (!isFollowing()) followSinceNanos = replica.nowNanos;
        followUntilNanos = replica.nowNanos + FOLLOW_NANOS;
        if (!unseen.isEmpty()) soon();
    }

    private boolean isFollowing() {
        return replica.nowNanos < followUntilNanos;
    }

    /** This node made an update. */
    void wrote(Origin origin) {
        long sinceNanos = replica.nowNanos;
        Unseen last = unseen.peekLast();
        // Combine writes of the same moment: only the age of the oldest matters.
        if (last != null
                && last.origin().equals(origin)
                && sinceNanos - last.nanos() < replica.settings.intervalNanos()) {
            unseen.pollLast();
            sinceNanos = last.nanos();
        }
        unseen.addLast(new Unseen(origin, store.visibleVersion(origin), sinceNanos));
        if (unseen.size() > MAX_UNSEEN) unseen.pollFirst();
        advanced();
        if (isFollowing()) soon();
    }

    private void soon() {
        replica.setIfUnset(StateReplica.Timer.GOSSIP, replica.nowNanos + replica.settings.intervalNanos() / 4 + 1);
    }

    /** Starts watches for awaited updates that have none. */
    private void begin() {
        boolean following = isFollowing() && !unseen.isEmpty();
        if (waits.isEmpty() && !following) return;
        VersionVector watched = VersionVector.EMPTY;
        int own = 0;
        for (Watch each : watches.values()) {
            if (!each.isOwn() || each == collecting) continue;
            if (!view.isFull(each.bits)) own++;
            watched = watched.join(each.own);
        }
        if (own >= MAX_OWN) return;
        for (Origin origin : origins) { // separate, so that a large value of one does not delay the other
            long wanted = 0;
            for (Wait each : waits)
                if (each.update.origin().equals(origin)) wanted = Math.max(wanted, each.update.version());
            if (following && own == 0)
                for (Unseen each : unseen) if (each.origin().equals(origin)) wanted = Math.max(wanted, each.version());
            if (wanted > watched.get(origin)) add(VersionVector.of(origin, wanted));
        }
    }

    private Watch add(VersionVector cut) {
        List<Mark> marks = new ArrayList<>(cut.size());
        for (int i = 0; i < cut.size(); i++) marks.add(new Mark(cut.origin(i).hash(), cut.version(i), 0));
        Watch watch = new Watch(replica.random.nextLong(), marks, cut, replica.nowNanos);
        watches.put(watch.id, watch);
        setOwnBit(watch);
        spread(watch, view.size() - 1);
        return watch;
    }

    /** Sends a watch to the next {@code count} members: to the first of each part, which serves the others. */
    private void spread(Watch watch, int count) {
        for (int branch = 1, first = 0; branch <= BRANCHES; branch++) {
            int end = (int) ((long) count * branch / BRANCHES);
            if (end > first) send(view.after(first + 1), watch, false, end - first - 1);
            first = end;
        }
    }

    /** Answers the member above this one in the tree once all below have the cut. */
    private void answer(Watch watch) {
        Address asker = watch.asker;
        if (asker == null || !view.hasNext(watch.next, watch.bits)) return;
        watch.asker = null;
        send(asker, watch, true, 0);
    }

    // ---- gossip ----

    void gossip() {
        begin();
        // Settle before sending: a node that is alone has nobody to ask.
        settle();
        long nowNanos = replica.nowNanos;
        long next = Long.MAX_VALUE;
        for (Iterator<Watch> each = watches.values().iterator(); each.hasNext(); ) {
            Watch watch = each.next();
            if (isCold(watch)) {
                if (watch.isOwn() || nowNanos - watch.changedNanos > REMEMBER_NANOS) each.remove();
                continue;
            }
            if (watch.nextNanos <= nowNanos) push(watch);
            next = Math.min(next, watch.nextNanos);
        }
        if (next == Long.MAX_VALUE && (!waits.isEmpty() || isFollowing() && !unseen.isEmpty()))
            next = nowNanos + replica.settings.intervalNanos();
        if (next < Long.MAX_VALUE) replica.timers.set(StateReplica.Timer.GOSSIP, next);
    }

    private int patience() {
        return 36 - Integer.numberOfLeadingZeros(view.size());
    }

    // Sent often enough without news. An own watch that is not full continues at a falling rate.
    private boolean isCold(Watch watch) {
        return watch.fruitless >= patience() && (!watch.isOwn() || view.isFull(watch.bits));
    }

    private void push(Watch watch) {
        long period = replica.settings.intervalNanos();
        int late = Math.clamp(watch.fruitless - patience(), 0, 10);
        watch.nextNanos = replica.nowNanos + Math.min(period << late, 10 * period);
        watch.fruitless++;
        Address peer = replica.randomPeer();
        if (peer != null) send(peer, watch, false, 0);
    }

    private void send(Address to, Watch watch, boolean reply, int next) {
        replica.send(
                to, new StateMessage.Watch(watch.id, view.hash(), watch.cut, watch.bits.toByteArray(), reply, next));
    }

    void received(Address from, StateMessage.Watch message) {
        BitSet theirs = BitSet.valueOf(message.bits());
        if (message.view() != view.hash() || theirs.length() > view.size()) return; // the bits belong to another view
        Watch watch = watches.get(message.id());
        if (watch == null) {
            if (watches.size() >= MAX_WATCHES && !makeRoom()) return;
            watch = new Watch(message.id(), List.copyOf(message.cut()), VersionVector.EMPTY, replica.nowNanos);
            watches.put(watch.id, watch);
        }
        if (!watch.cut.equals(message.cut())) return;
        int before = watch.bits.cardinality();
        watch.bits.or(theirs);
        if (watch.bits.cardinality() > before) changed(watch);
        setOwnBit(watch);
        int next = Math.min(message.next(), view.size() - 1);
        if (next == 0 && !message.reply() && !watch.bits.equals(theirs)) {
            send(from, watch, true, 0);
        } else if (!message.reply()) {
            if (!view.isFull(theirs)) {
                watch.asker = from;
                watch.next = next;
            }
            if (replica.budget.left(replica.nowNanos) > 0) spread(watch, next); // a forged packet costs one per member
            answer(watch);
        }
        settle();
    }

    private boolean makeRoom() {
        for (Watch each : watches.values()) {
            if (each.isOwn()) continue;
            watches.remove(each.id);
            return true;
        }
        return false;
    }

    private void changed(Watch watch) {
        boolean full = view.isFull(watch.bits);
        watch.fruitless = full ? patience() : 0; // who lacks the result asks for it
        watch.changedNanos = replica.nowNanos;
        // Until then the tree has its chance, also if packets take long: gossip would make a busy network busier.
        long chanceNanos = Math.max(replica.settings.intervalNanos(), 2 * usualNanos);
        watch.nextNanos = Math.max(watch.nextNanos, watch.sinceNanos + chanceNanos);
        soon();
        answer(watch);
        if (!full) return;
        usualNanos += (Math.min(replica.nowNanos - watch.sinceNanos, LONGEST_CHANCE_NANOS) - usualNanos) / 4;
        if (watch.isOwn()) spread(watch, view.size() - 1);
        collect(watch);
    }

    private void setOwnBit(Watch watch) {
        if (watch.bits.get(view.self())) return;
        for (Mark mark : watch.cut) {
            OriginLog log = store.logs.get(mark.origin());
            if (log == null || log.seen() < mark.version()) return;
        }
        watch.bits.set(view.self());
        changed(watch);
    }

    /** This node has seen more updates. */
    void advanced() {
        for (Watch watch : watches.values()) setOwnBit(watch);
        if (!store.garbage.isEmpty() && !replica.timers.isSet(StateReplica.Timer.COLLECT)) {
            garbageSinceNanos = replica.nowNanos;
            replica.timers.set(StateReplica.Timer.COLLECT, replica.nowNanos + replica.settings.collectNanos());
        }
        settle();
    }

    /** The members changed; {@code members} are ascending by name. */
    void members(Collection<Member> members) {
        View before = view;
        View now = new View(members, replica.facts.node());
        if (now.hash() == before.hash()) return;
        view = now;
        watches.values().removeIf(each -> !each.isOwn()); // their owners repeat them for the new view
        for (Watch watch : watches.values()) {
            watch.bits = now.remap(before, watch.bits);
            watch.asker = null;
            watch.fruitless = 0;
            watch.nextNanos = 0;
        }
        for (Wait wait : waits) wait.viewChanged = true;
        if (!watches.isEmpty() || !waits.isEmpty()) soon();
        for (Watch watch : watches.values()) if (view.isFull(watch.bits)) collect(watch);
        settle();
    }

    // ---- results ----

    /** Answers the waits that have ended. */
    private void settle() {
        for (Iterator<Wait> each = waits.iterator(); each.hasNext(); ) {
            Wait wait = each.next();
            // A node that has yet to meet the cluster cannot speak for others.
            if (wait.members <= 0 && replica.isSeeking) continue;
            // Failed members count, so that a minority in a partition does not answer for the others.
            int majority = replica.members.all().size() / 2 + 1;
            int wanted =
                    wait.members > 0 ? wait.members : wait.members == 0 ? majority : Math.max(majority, view.size());
            int seen = seenBy(wait.update.origin(), wait.update.version()).cardinality();
            if (seen < wanted) continue;
            each.remove();
            replica.answer(wait.id, new ReplicationProgress(view.names(), seen, wait.viewChanged));
        }
        for (Unseen oldest; (oldest = unseen.peekFirst()) != null; unseen.pollFirst())
            if (!view.isFull(seenBy(oldest.origin(), oldest.version()))) break;
        if (reported == null && !isFollowing()) return;
        Convergence now = convergence();
        boolean same = reported != null
                && reported.upToDate() == now.upToDate()
                && reported.members() == now.members()
                && (reported.lagNanos() == 0) == (now.lagNanos() == 0);
        if (same) return;
        reported = isFollowing() ? now : null;
        replica.publish(new StateEvent.ConvergenceChanged(now));
    }

    /** The members of the view that are known to have an update of this node. */
    private BitSet seenBy(Origin origin, long version) {
        BitSet bits = new BitSet();
        bits.set(view.self());
        for (Watch each : watches.values()) if (each.own.covers(origin, version)) bits.or(each.bits);
        return bits;
    }

    Convergence convergence() {
        Unseen oldest = unseen.peekFirst();
        if (oldest == null) return new Convergence(view.size(), view.size(), 0);
        BitSet upToDate = new BitSet();
        upToDate.set(0, view.size());
        for (Origin origin : origins)
            if (unseen.stream().anyMatch(each -> each.origin().equals(origin)))
                upToDate.and(seenBy(origin, store.visibleVersion(origin)));
        // Writes older than the first request were not tracked until then, so their age does not count.
        long sinceNanos = Math.max(oldest.nanos(), followSinceNanos);
        return new Convergence(upToDate.cardinality(), view.size(), Math.max(1, replica.nowNanos - sinceNanos));
    }

    // ---- forgetting removals ----

    /**
     * Asks whether all members have seen the remembered removals. The first member of the view asks. If it does not,
     * the next ones do, each later than the one before.
     */
    void collectGarbage() {
        if (store.garbage.isEmpty()) {
            garbageSinceNanos = Long.MAX_VALUE;
            return;
        }
        long collectNanos = replica.settings.collectNanos();
        replica.timers.set(StateReplica.Timer.COLLECT, replica.nowNanos + collectNanos);
        forget(VersionVector.EMPTY);
        long turn = view.self() == 0 ? 0 : collectNanos * (2 + Math.min(view.self(), 16));
        if (replica.nowNanos - garbageSinceNanos < turn) return;
        Watch running = collecting;
        if (running != null && watches.containsValue(running) && !view.isFull(running.bits)) {
            // If the cut names facts that have been dropped since, it will never be complete.
            if (running.own.only(origin -> store.logs.get(origin) == null).size() == 0) return;
            watches.remove(running.id);
        }
        VersionVector cut = store.garbage.cut(MAX_CUT);
        if (cut.size() == 0) return;
        collecting = add(cut);
        soon();
    }

    private void collect(Watch watch) {
        VersionVector cut = VersionVector.EMPTY;
        for (Mark mark : watch.cut) {
            OriginLog log = store.logs.get(mark.origin());
            if (log != null) cut = cut.with(log.origin, mark.version());
        }
        forget(cut);
    }

    /** Forgets the pasts that all members have seen, and in any case the longest ones. */
    void forget(VersionVector seenByAll) {
        if (store.garbage.isEmpty()) return;
        if (store.garbage.collect(seenByAll) + store.garbage.collectLongest(replica.members::isOver) > 0)
            garbageSinceNanos = replica.nowNanos;
    }
}
