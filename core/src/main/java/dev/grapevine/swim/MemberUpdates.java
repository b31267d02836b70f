package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.internal.DeadlineHeap.Alarm;
import dev.grapevine.internal.Invariant;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Message.Update;
import dev.grapevine.swim.Message.Update.Left.Cause;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Merges updates from any source into this node's member list, and publishes the resulting changes. */
final class MemberUpdates {
    private static final int MAX_HISTORIES = 64; // of members that are alive; the others keep theirs
    private static final int PHI_OBSERVERS = 3; // nodes that probe each member, with phi accrual
    private static final long MAX_RECONNECT_NANOS = 30_000_000_000L; // Serf's ReconnectInterval

    /** This node itself. */
    final LocalMember self;

    final Departures departures;
    final MemberTimers timeouts;
    final MemberTimers reconnects;

    private final MembershipContext context;
    private final ProbeOrder order;
    private final LinkedHashSet<MemberState> aliveWithHistory = new LinkedHashSet<>(); // least recently changed first
    private long version;
    boolean wasLastDepartureAssumed; // neither the member nor an operator has confirmed it

    MemberUpdates(MembershipContext context, SeedList seeds) {
        this.context = context;
        timeouts = new MemberTimers(context.timers, new Timer.MemberTimeout(), 0);
        // At most one such probe per half interval, however many members have failed.
        reconnects =
                new MemberTimers(context.timers, new Timer.ReconnectDue(), context.settings.probeIntervalNanos() / 2);
        self = new LocalMember(context, this, seeds);
        departures = new Departures(context, this);
        seeds.provided.onListing(departures::onListing);
        order = new ProbeOrder(context.table, context.self.row);
    }

    long version() {
        return version;
    }

    /**
     * Returns the next member to probe in the order that all nodes share. With phi accrual it is always one of the same
     * three, this node's successors on three rings, so that their response times can be learned. Nodes whose clocks
     * agree use the same ring in each interval, so every member is probed once.
     *
     * @param catchingUp whether this node is looking for members to compare its table with
     */
    @Nullable
    MemberState nextToProbe(boolean catchingUp) {
        long period = context.epochMillis(context.nowNanos) * 1_000_000 / context.settings.probeIntervalNanos();
        int row;
        if (catchingUp || context.settings.phiThreshold() == 0) row = order.next(period);
        else row = context.table.successor(context.self.row, period % PHI_OBSERVERS);
        return row < 0 ? null : context.table.state(row);
    }

    /** Returns the next member to probe in plain round robin. */
    @Nullable
    MemberState nextOnRing() {
        int row = order.nextOnRing();
        return row < 0 ? null : context.table.state(row);
    }

    /** Applies an alive update. If it is new, gossips it and returns true. */
    boolean applyAlive(Member claim, int hops, ReturnAddress from) {
        if (!applyAliveQuietly(claim, hops, from)) return false;
        Member member = context.table.member(claim.name());
        if (member != null) context.disseminate(new Update.Alive(member, hops).forwarded());
        return true;
    }

    /** Applies an alive update without gossiping it, for updates that are disseminated another way. */
    boolean applyAliveQuietly(Member claim, int hops, ReturnAddress from) {
        int row = context.table.row(claim.name());
        if (row == context.self.row) {
            self.onClaim(claim.generation(), claim.incarnation(), Status.ALIVE, claim, from);
            return false;
        }
        if (row < 0) {
            if (claim.status() == Status.LEFT || hasTombstone(claim, from))
                return false; // an unknown member that has left is not added
            Member joined = claim.withStatus(Status.ALIVE, claim.incarnation());
            order.add(context.table.add(joined, context.provenance(from.address(), hops)));
            version++;
            // The evidence is not stored, because it can be reconstructed from the row.
            Evidence evidence = evidence(joined, claim.name(), from.address(), hops, "joined the cluster");
            context.publish(new MemberChanged(Kind.JOINED, joined, null, evidence));
            context.changedNanos = context.nowNanos;
            return true;
        }
        Member before = context.table.member(row);
        if (!MemberOrder.isOlderThan(before, claim.generation(), claim.incarnation(), Status.ALIVE)) {
            if (claim.generation() < before.generation() && !from.isStream()) correctStaleIdentity(claim, before, from);
            return false;
        }
        MemberState state = context.table.state(row);
        if (before.generation() != claim.generation()) state.phiAccrual = null; // a different process
        else if (before.status() != Status.ALIVE) {
            state.refutedNanos = context.nowNanos;
            context.health.onRefuted();
            if (state.phiAccrual != null) state.phiAccrual.onResponse(context.nowNanos);
        }
        replace(state, claim.withStatus(Status.ALIVE, claim.incarnation()));
        state.provenance = context.provenance(from.address(), hops);
        order.add(row);
        Kind kind = kindOfChange(before, state.member);
        if (kind != null) {
            String reason = before.generation() == claim.generation() ? "announced by the member" : "new generation";
            publishChange(kind, state, before, evidence(state.member, claim.name(), from.address(), hops, reason));
        }
        return true;
    }

    /**
     * Returns whether the member left and was reaped. A node that was suspended or partitioned may still list it, and
     * is sent the tombstone.
     */
    private boolean hasTombstone(Member claim, ReturnAddress from) {
        Member left = context.tombstones.get(claim.name());
        if (left == null || MemberOrder.isOlderThan(left, claim.generation(), claim.incarnation(), claim.status()))
            return false;
        CoverageProbe.REAPED_MEMBER_REFUSED.hit();
        if (!from.isStream()) context.send(from, new Message.MemberRecord(left));
        return true;
    }

    /** Returns the latest known record of a member, including tombstones; {@code claim} if there is none. */
    Member latest(Member claim) {
        Member existing = context.table.member(claim.name());
        return existing == null ? Objects.requireNonNullElse(context.tombstones.get(claim.name()), claim) : existing;
    }

    /** Notes that a peer from before this node's restart has left meanwhile. */
    void addTombstone(Member left) {
        context.tombstones.add(left);
        version++;
    }

    private static @Nullable Kind kindOfChange(Member before, Member after) {
        if (!before.isLive()) return Kind.RETURNED;
        if (before.generation() != after.generation()) return Kind.RESTARTED;
        boolean same = LocalMember.hasSameAddressAndTags(before, after)
                && before.minProtocol() == after.minProtocol()
                && before.maxProtocol() == after.maxProtocol();
        if (!same) return Kind.UPDATED;
        return before.status() == Status.SUSPECT ? Kind.REFUTED : null;
    }

    // Tells a process that still uses an old generation of a name which member holds that name now.
    private void correctStaleIdentity(Member claim, Member holder, ReturnAddress from) {
        if (from.address().equals(claim.address())
                && holder.isLive()
                && !holder.address().equals(claim.address())) context.send(from, new Message.MemberRecord(holder));
    }

    /** Adds a member that had failed before this node knew of it, without an event. */
    void addFailed(Member claim, long failedMillis, ReturnAddress from) {
        // At the limit, keep the known ones. Otherwise anti-entropy would evict and re-add them endlessly.
        if (context.limits.isReached(Limit.FAILED_MEMBERS, context.table.failed()) || hasTombstone(claim, from)) return;
        int row = context.table.add(claim, context.provenance(from.address(), 1));
        version++;
        context.changedNanos = context.nowNanos;
        onFailed(context.table.state(row), failedMillis);
    }

    /** @param record the member's record, if the update came with one */
    void onLeft(Update.Left left, @Nullable Member record, ReturnAddress from) {
        MemberState state = context.table.state(left.name());
        if (state == context.self) {
            self.onClaim(left.generation(), left.incarnation(), Status.LEFT, null, from);
            return;
        }
        if (state == null || !MemberOrder.isOlderThan(state.member, left.generation(), left.incarnation(), Status.LEFT))
            return;
        Member departed = state.member;
        if (departed.generation() != left.generation()) {
            // A process that others have removed may still run, and its join is recognized by its address.
            if (record == null && !left.by().equals(left.name())) return; // anti-entropy brings the record
            departed = departed.withGeneration(left.generation());
            if (record != null)
                departed = departed.withAddress(record.address(), 0).withAlternateAddress(record.alternateAddress());
        }
        markLeft(state, departed, left, from.address());
        context.disseminate(left.forwarded());
    }

    private void markLeft(MemberState state, Member departed, Update.Left left, @Nullable Address receivedFrom) {
        Member before = state.member;
        wasLastDepartureAssumed = left.cause() == Cause.REAPED || left.cause() == Cause.UNLISTED;
        replace(state, departed.withStatus(Status.LEFT, left.incarnation()));
        state.provenance = context.provenance(state.provenance.from(), left.hops());
        publishChange(
                Kind.LEFT, state, before, evidence(state.member, left.by(), receivedFrom, left.hops(), left.reason()));
        setTimeout(state, context.nowNanos + context.settings.tombstoneTimeoutNanos());
    }

    /** Replaces a row and cancels the timers of its old state. */
    void replace(MemberState state, Member member) {
        Invariant.check(member.name().equals(state.member.name()), "a row keeps its name");
        if (state.suspicion != null && member.status() != Status.SUSPECT) {
            state.suspicion = null;
            cancelTimeout(state);
        }
        if (member.status() != Status.FAILED) cancelReconnect(state);
        if (!state.member.isLive() && member.isLive()) cancelTimeout(state);
        // The first evidence can no longer be reconstructed from the row, so store it.
        if (state != context.self
                && state.history == null
                && (!member.isLive() || member.status() != state.member.status()))
            state.addEvidence(initialEvidence(state.member, state.provenance), context.interner);
        context.table.update(state, member.status() == Status.ALIVE ? member : context.interner.intern(member));
        state.provenance = context.provenance(state.provenance.from(), state.provenance.hops());
        context.changedNanos = context.nowNanos;
        version++;
    }

    void setTimeout(MemberState state, long dueNanos) {
        if (state.timeout == null) state.timeout = new Alarm<>(state);
        timeouts.set(state.timeout, dueNanos);
    }

    private void cancelTimeout(MemberState state) {
        timeouts.cancel(state.timeout);
        state.timeout = null;
    }

    private void cancelReconnect(MemberState state) {
        reconnects.cancel(state.reconnect);
        state.reconnect = null;
    }

    /** Publishes a change and adds its evidence to the member's history. */
    void publishChange(Kind kind, MemberState state, @Nullable Member before, Evidence evidence) {
        state.addEvidence(evidence, context.interner);
        if (state.member.status() == Status.ALIVE) aliveWithHistory.addLast(state);
        else aliveWithHistory.remove(state);
        // Otherwise one partition would multiply the heap per member for good.
        if (aliveWithHistory.size() > MAX_HISTORIES) aliveWithHistory.removeFirst().history = null;
        context.publish(new MemberChanged(kind, state.member, before, evidence));
    }

    private Evidence initialEvidence(Member member, Provenance provenance) {
        if (member.status() == Status.FAILED) {
            String reason = "already failed when first reported by " + provenance.from();
            return evidence(provenance.atNanos(), member, "", provenance.from(), provenance.hops(), reason);
        }
        Member joined = member.withStatus(Status.ALIVE, member.incarnation());
        String reason = provenance.from() == null ? "local node" : "joined the cluster";
        return evidence(provenance.atNanos(), joined, member.name(), provenance.from(), provenance.hops(), reason);
    }

    /** Returns evidence from {@code source} for the member's current status. */
    Evidence evidence(Member member, String source, @Nullable Address receivedFrom, int hops, String reason) {
        return evidence(context.nowNanos, member, source, receivedFrom, hops, reason);
    }

    private Evidence evidence(
            long atNanos, Member member, String source, @Nullable Address receivedFrom, int hops, String reason) {
        return new Evidence(
                context.epochMillis(atNanos),
                member.status(),
                member.incarnation(),
                source,
                List.of(),
                List.of(),
                context.health.score(),
                receivedFrom,
                hops,
                reason);
    }

    List<Evidence> why(String name) {
        int row = context.table.row(name);
        if (row < 0) return List.of();
        List<Evidence> history = context.table.history(row);
        return history == null
                ? List.of(initialEvidence(context.table.member(row), context.table.provenance(row)))
                : history;
    }

    // ---- failed members ----

    /** Returns a row for anti-entropy. The age of a failure follows from the time of its reaping. */
    Message.MemberRecord recordOf(int row) {
        Member member = context.table.member(row);
        if (member.status() != Status.FAILED) return new Message.MemberRecord(member);
        long remainingNanos =
                Objects.requireNonNull(context.table.state(row).timeout).atNanos() - context.nowNanos;
        return new Message.MemberRecord(
                member, (context.settings.reapFailedAfterNanos() - Math.max(0, remainingNanos)) / 1_000_000);
    }

    /** Schedules reconnect probes and reaping for a member that failed so long ago. */
    void onFailed(MemberState state, long failedMillis) {
        Invariant.check(state.member.status() == Status.FAILED, "only a failed member is scheduled for reaping");
        scheduleReconnect(state);
        setTimeout(
                state,
                context.nowNanos + Math.max(0, context.settings.reapFailedAfterNanos() - failedMillis * 1_000_000));
        while (context.limits.isExceeded(Limit.FAILED_MEMBERS, context.table.failed())) {
            MemberState oldest = Collections.min(
                    context.table.states(Status.FAILED), Comparator.comparingLong(MemberState::sinceNanos));
            drop(oldest, "more than " + context.limits.get(Limit.FAILED_MEMBERS) + " members have failed");
        }
    }

    /**
     * Schedules the next reconnect probe of a failed member. The cluster as a whole probes it about twice a second at
     * first, backing off to every 30 s. A node sends one in N of those probes, so the load is independent of the cluster size.
     */
    void scheduleReconnect(MemberState state) {
        int live = Math.max(1, context.table.live());
        // The first turns must be spread from the start, or a large cluster would not probe at all for minutes.
        double turns = (state.reconnect == null ? 0.5 : live / 2.0) + context.random.nextDouble(live);
        long ageNanos = context.nowNanos - state.sinceNanos();
        for (; turns > 1 && reconnectIntervalNanos(ageNanos) < MAX_RECONNECT_NANOS; turns--)
            ageNanos += reconnectIntervalNanos(ageNanos);
        ageNanos += (long) (turns * reconnectIntervalNanos(ageNanos));
        if (state.reconnect == null) state.reconnect = new Alarm<>(state);
        reconnects.set(state.reconnect, state.sinceNanos() + ageNanos);
    }

    private long reconnectIntervalNanos(long ageNanos) {
        // A choice: noticing its end prolongs an outage by 5 %.
        return Math.max(context.settings.probeIntervalNanos() / 2, Math.min(MAX_RECONNECT_NANOS, ageNanos / 20));
    }

    // ---- reaping ----

    /** Reaps a member. One that left is dropped locally; one that failed is first marked as left cluster-wide. */
    void reap(MemberState state) {
        if (state.member.status() == Status.LEFT) drop(state, "tombstone expired");
        else remove(state, "", Cause.REAPED);
    }

    /** Forces a failed member to leave: every node then lists it as left. */
    void forceLeave(String name) {
        MemberState state = context.table.state(name);
        if (state != null && state.member.status() == Status.FAILED) remove(state, context.selfName(), Cause.ANNOUNCED);
    }

    /** Makes every node list a failed member as left; see {@link Update.Left}. */
    void remove(MemberState state, String by, Cause cause) {
        Invariant.check(state != context.self, "a member never removes itself");
        if (cause == Cause.REAPED) CoverageProbe.FAILED_MEMBER_REAPED.hit();
        if (cause == Cause.UNLISTED) CoverageProbe.FAILED_MEMBER_UNLISTED.hit();
        if (cause == Cause.REPLACED) CoverageProbe.FAILED_MEMBER_REPLACED.hit();
        Member member = state.member;
        long incarnation = Math.min(Member.MAX_INCARNATION, member.incarnation() + 1);
        Update.Left left = new Update.Left(member.name(), member.generation(), incarnation, by, 0, cause);
        markLeft(state, member, left, null);
        context.disseminate(left);
    }

    /** Drops every member but this node. */
    void dropAll(String reason) {
        for (int i = context.table.size() - 1; i >= 0; i--)
            if (i != context.self.row) drop(context.table.state(i), reason);
    }

    void drop(String name, String reason) {
        MemberState state = context.table.state(name);
        if (state != null) drop(state, reason);
    }

    private void drop(MemberState state, String reason) {
        Invariant.check(state != context.self, "a member stays in its own table");
        Member before = state.member;
        Member member = before.isLive()
                ? before.withStatus(Status.LEFT, before.incarnation())
                : before; // only in this node's view
        cancelTimeout(state);
        cancelReconnect(state);
        context.queue.remove(member.name());
        order.remove(state.row);
        context.table.remove(state);
        if (before.status() == Status.LEFT) context.tombstones.add(before);
        version++;
        context.publish(
                new MemberChanged(Kind.REAPED, member, before, evidence(member, context.selfName(), null, 0, reason)));
    }
}
