package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Message.Update;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The members as this node knows them. Claims from any source update a row if they are newer. */
final class View {
    private static final int MAX_FAILED = 10_000; // members; beyond that, the longest failed one is forgotten
    private static final int MAX_DEPARTED = 1_000; // members that left, remembered after they were forgotten
    private static final int WATCHERS = 3; // of each member, with phi accrual
    private static final long MAX_REVIVE_NANOS = 30_000_000_000L;

    /** This node itself. */
    final Self self;

    /** Chooses the neighbours in a partial view; null if the table holds every member. */
    final @Nullable Neighbors neighbors;

    private final Turn turn;
    private final ProbeOrder order;
    private final LinkedHashMap<String, Member> departed = new LinkedHashMap<>();
    private long version;

    View(Turn turn, Seeds seeds) {
        this.turn = turn;
        self = new Self(turn, this, seeds);
        order = new ProbeOrder(turn.table, turn.self.row);
        neighbors = turn.settings.partialView() ? new Neighbors(turn, this, seeds) : null;
    }

    long version() {
        return version;
    }

    /**
     * The member to probe now. With phi accrual it is always one of the same three, so that this node learns how they
     * answer. They are this node's successors on three rings. All nodes use one ring in each period, if their clocks
     * agree, so that every member is probed once.
     *
     * @param anybody whether this node looks for members to compare its table with
     */
    @Nullable
    Entry nextToProbe(boolean anybody) {
        long period = turn.epochMillis(turn.nowNanos) * 1_000_000 / turn.settings.probeIntervalNanos();
        int row;
        if (neighbors != null) row = order.inTurn(); // neighbours have no list in common
        else if (anybody || turn.settings.phiThreshold() == 0) row = order.next(period);
        else row = turn.table.successor(turn.self.row, period % WATCHERS);
        return row < 0 ? null : turn.table.entry(row);
    }

    /** Applies a claim that a member is alive. If it is news, this node spreads it and the result is true. */
    boolean learn(Member claim, int hops, Route from) {
        if (!learnQuietly(claim, hops, from)) return false;
        Member member = turn.table.member(claim.name());
        if (member != null) turn.spread(new Update.Alive(member, hops).forwarded());
        return true;
    }

    /** Like {@link #learn}, for news that already reaches the others in another way. */
    boolean learnQuietly(Member claim, int hops, Route from) {
        int row = turn.table.row(claim.name());
        if (row == turn.self.row) {
            self.claimed(claim.generation(), claim.incarnation(), Status.ALIVE, claim, from);
            return false;
        }
        if (row < 0) {
            if (claim.status() == Status.LEFT || hasDeparted(claim, from)) return false; // not worth a row
            Member joined = claim.withStatus(Status.ALIVE, claim.incarnation());
            order.add(turn.table.add(joined, turn.learned(from.address(), hops)));
            version++;
            // No evidence is stored yet: the row can reproduce it.
            Evidence evidence = evidence(joined, claim.name(), from.address(), hops, "it joined");
            turn.publish(new MemberChanged(Kind.JOINED, joined, null, evidence));
            turn.changedNanos = turn.nowNanos;
            return true;
        }
        Member before = turn.table.member(row);
        if (!before.isOlderThan(claim.generation(), claim.incarnation(), Status.ALIVE)) {
            if (claim.generation() < before.generation() && !from.isStream()) answerStaleIdentity(claim, before, from);
            return false;
        }
        Entry entry = turn.table.entry(row);
        if (before.generation() != claim.generation()) entry.silence = null; // another process
        else if (before.status() != Status.ALIVE) {
            entry.refutedNanos = turn.nowNanos;
            if (entry.silence != null) entry.silence.answered(turn.nowNanos);
        }
        replace(entry, claim.withStatus(Status.ALIVE, claim.incarnation()));
        entry.learned = turn.learned(from.address(), hops);
        order.add(row);
        Kind kind = kindOfChange(before, entry.member);
        if (kind != null) {
            String note = before.generation() == claim.generation() ? "its own word" : "it restarted";
            changed(kind, entry, before, evidence(entry.member, claim.name(), from.address(), hops, note));
        }
        return true;
    }

    /**
     * Whether the member left and was forgotten since. A machine that slept or was cut off for long may still list it,
     * and learns the truth.
     */
    private boolean hasDeparted(Member claim, Route from) {
        Member left = departed.get(claim.name());
        if (left == null || left.isOlderThan(claim.generation(), claim.incarnation(), claim.status())) return false;
        if (!from.isStream()) turn.send(from, new Message.MemberRecord(left));
        return true;
    }

    /** The latest state of a member that this node knows or has forgotten; {@code claim} if there is none. */
    Member latest(Member claim) {
        Member known = turn.table.member(claim.name());
        return known == null ? departed.getOrDefault(claim.name(), claim) : known;
    }

    private static @Nullable Kind kindOfChange(Member before, Member now) {
        if (!before.isLive()) return Kind.RETURNED;
        if (before.generation() != now.generation()) return Kind.RESTARTED;
        boolean same = before.address().equals(now.address())
                && before.tags().equals(now.tags())
                && before.minProtocol() == now.minProtocol()
                && before.maxProtocol() == now.maxProtocol();
        if (!same) return Kind.UPDATED;
        return before.status() == Status.SUSPECT ? Kind.REFUTED : null;
    }

    // A process still uses an older generation of a name that moved to another address. Send it the present holder.
    private void answerStaleIdentity(Member claim, Member holder, Route from) {
        if (from.address().equals(claim.address())
                && holder.isLive()
                && !holder.address().equals(claim.address())) turn.send(from, new Message.MemberRecord(holder));
    }

    /** Adds a member that had failed before this node knew of it, without an event. */
    void rememberFailed(Member claim, Route from) {
        // At the limit, keep the ones already known. Replacing each other would never end.
        if (turn.table.failed() >= MAX_FAILED || hasDeparted(claim, from)) return;
        int row = turn.table.add(claim, turn.learned(from.address(), 1));
        version++;
        turn.changedNanos = turn.nowNanos;
        failed(turn.table.entry(row));
    }

    void onLeft(Update.Left left, Route from) {
        Entry entry = turn.table.entry(left.name());
        if (entry == turn.self) {
            self.claimed(left.generation(), left.incarnation(), Status.LEFT, null, from);
            return;
        }
        if (entry == null || !entry.member.isOlderThan(left.generation(), left.incarnation(), Status.LEFT)) return;
        // For a newer generation this node knows only that it left. The old address no longer matters.
        Member gone = entry.member.generation() == left.generation()
                ? entry.member
                : entry.member.withGeneration(left.generation());
        String note = left.by().equals(left.name()) ? "it said good-bye" : left.by() + " removed it";
        markLeft(entry, gone, left.incarnation(), left.by(), left.hops(), from.address(), note);
        turn.spread(left.forwarded());
    }

    private void markLeft(
            Entry entry, Member gone, long incarnation, String by, int hops, @Nullable Address toldBy, String note) {
        Member before = entry.member;
        replace(entry, gone.withStatus(Status.LEFT, incarnation));
        entry.learned = turn.learned(entry.learned.from(), hops);
        changed(Kind.LEFT, entry, before, evidence(entry.member, by, toldBy, hops, note));
        turn.timers.set(new Timer.Forget(before.name()), turn.nowNanos + turn.settings.tombstoneTimeoutNanos());
    }

    /** Replaces a row and cancels the timers of its old state. */
    void replace(Entry entry, Member member) {
        if (entry.suspicion != null && member.status() != Status.SUSPECT) {
            entry.suspicion = null;
            turn.timers.cancel(new Timer.SuspicionEnd(member.name()));
        }
        if (entry.member.status() == Status.FAILED && member.status() != Status.FAILED)
            turn.timers.cancel(new Timer.ReviveDue(member.name()));
        if (!entry.member.isLive() && member.isLive()) turn.timers.cancel(new Timer.Forget(member.name()));
        // The row alone can no longer reproduce the first evidence, so store it.
        if (entry != turn.self
                && entry.history == null
                && (!member.isLive() || member.status() != entry.member.status()))
            entry.remember(beginning(entry.member, entry.learned));
        turn.table.update(entry, member);
        entry.learned = turn.learned(entry.learned.from(), entry.learned.hops());
        turn.changedNanos = turn.nowNanos;
        version++;
    }

    /** Publishes a change and adds its evidence to the member's history. */
    void changed(Kind kind, Entry entry, @Nullable Member before, Evidence evidence) {
        entry.remember(evidence);
        turn.publish(new MemberChanged(kind, entry.member, before, evidence));
    }

    private Evidence beginning(Member member, Learned learned) {
        if (member.status() == Status.FAILED) {
            String note = "it had failed before this node heard of it; " + learned.from() + " told so";
            return evidence(learned.atNanos(), member, "", learned.from(), learned.hops(), note);
        }
        Member joined = member.withStatus(Status.ALIVE, member.incarnation());
        String note = learned.from() == null ? "this node itself" : "it joined";
        return evidence(learned.atNanos(), joined, member.name(), learned.from(), learned.hops(), note);
    }

    /** Evidence from {@code source} for the member's present status. */
    Evidence evidence(Member member, String source, @Nullable Address toldBy, int hops, String note) {
        return evidence(turn.nowNanos, member, source, toldBy, hops, note);
    }

    private Evidence evidence(
            long atNanos, Member member, String source, @Nullable Address toldBy, int hops, String note) {
        return new Evidence(
                turn.epochMillis(atNanos),
                member.status(),
                member.incarnation(),
                source,
                List.of(),
                List.of(),
                turn.health.score(),
                toldBy,
                hops,
                note);
    }

    List<Evidence> why(String name) {
        int row = turn.table.row(name);
        if (row < 0) return List.of();
        ArrayDeque<Evidence> history = turn.table.history(row);
        return history == null
                ? List.of(beginning(turn.table.member(row), turn.table.learned(row)))
                : new ArrayList<>(history);
    }

    // ---- failed members ----

    /** Starts the occasional probes of a member that has just failed, and the timer to forget it. */
    void failed(Entry entry) {
        String name = entry.member.name();
        probeLater(entry);
        turn.timers.set(new Timer.Forget(name), turn.nowNanos + turn.settings.reapFailedAfterNanos());
        while (turn.table.failed() > MAX_FAILED) {
            Entry oldest =
                    Collections.min(turn.table.entries(Status.FAILED), Comparator.comparingLong(Entry::sinceNanos));
            drop(oldest, "more than " + MAX_FAILED + " members have failed");
        }
    }

    /**
     * Sets the next probe of a failed member. All nodes together probe it about twice a second at first and every 30 s
     * later on. Each node multiplies that interval by the number of live members, so the load stays constant in
     * clusters of any size.
     */
    void probeLater(Entry entry) {
        long age = turn.nowNanos - entry.sinceNanos();
        long cluster = Math.max(turn.settings.probeIntervalNanos() / 2, Math.min(MAX_REVIVE_NANOS, age / 20));
        turn.timers.set(
                new Timer.ReviveDue(entry.member.name()),
                turn.nowNanos + turn.jittered(cluster * Math.max(1, turn.table.live())));
    }

    // ---- forgetting ----

    /**
     * The time to remember a member is over. One that left is dropped here; one that failed is first removed from the
     * whole cluster.
     */
    void forgetDue(String name) {
        Entry entry = turn.table.entry(name);
        if (entry == null || entry.member.isLive()) return;
        long seconds = (turn.nowNanos - entry.sinceNanos()) / 1_000_000_000;
        if (entry.member.status() == Status.LEFT) drop(entry, "it left long ago");
        else remove(entry, "it failed " + seconds + " s ago");
    }

    /** An operator removes a failed member: every node then lists it as left. */
    void forget(String name) {
        Entry entry = turn.table.entry(name);
        if (entry != null && entry.member.status() == Status.FAILED) remove(entry, turn.selfName() + " removed it");
    }

    private void remove(Entry entry, String note) {
        Member member = entry.member;
        long incarnation = Math.min(Member.MAX_INCARNATION, member.incarnation() + 1);
        markLeft(entry, member, incarnation, turn.selfName(), 0, null, note);
        turn.spread(new Update.Left(member.name(), member.generation(), incarnation, turn.selfName(), 0));
    }

    /** Drops every member but this node. */
    void forgetAll(String note) {
        for (int i = turn.table.size() - 1; i >= 0; i--) if (i != turn.self.row) drop(turn.table.entry(i), note);
    }

    void drop(String name, String note) {
        Entry entry = turn.table.entry(name);
        if (entry != null) drop(entry, note);
    }

    private void drop(Entry entry, String note) {
        Member before = entry.member;
        Member member = before.isLive() ? before.withStatus(Status.LEFT, before.incarnation()) : before; // gone for us
        turn.timers.cancel(new Timer.SuspicionEnd(member.name()));
        turn.timers.cancel(new Timer.ReviveDue(member.name()));
        turn.timers.cancel(new Timer.Forget(member.name()));
        turn.queue.remove(member.name());
        order.forget(entry.row);
        turn.table.remove(entry);
        if (before.status() == Status.LEFT) departed.putLast(before.name(), before);
        if (departed.size() > MAX_DEPARTED) departed.pollFirstEntry();
        version++;
        turn.publish(new MemberChanged(Kind.REAPED, member, before, evidence(member, turn.selfName(), null, 0, note)));
    }
}
