package dev.grapevine.ring;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.Invariant;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.MemberTree;
import dev.grapevine.ring.Configuration.Entry;
import dev.grapevine.ring.Handoff.Progress;
import dev.grapevine.ring.OwnerTable.Participant;
import dev.grapevine.ring.OwnershipStrategy.Goal;
import dev.grapevine.ring.RingMessage.Releasing;
import dev.grapevine.ring.RingMessage.Report;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Derives this node's slots from the configuration and its lease, and reports what its entry should become. */
final class LeaseHolder {
    /** After its lease has ended, a node retries for this long before it gives up its entry. */
    private static final long GRACE_NANOS = 2 * MemberLease.RETRY_NANOS;

    private final Holdings holdings;
    private final MemberLease lease;
    private final Limits limits;
    private final Map<Long, Slots> releasing = new HashMap<>(); // by process
    private Configuration configuration = Configuration.NONE;
    private @Nullable Entry entry;
    private final OwnSlots ownSlots = new OwnSlots();
    private OwnerTable table = OwnerTable.EMPTY;
    private RingMembers listed = RingMembers.NONE;
    private OwnerTable listedOwners = OwnerTable.EMPTY;
    private boolean areOwnersListed = true;
    private boolean hasFailedOwner;
    private Map<String, Long> goneOwners = Map.of(); // since when each has been no live member
    private boolean hasDifferentArbiters;
    private long epochToEnd;
    private long lastSince;
    private boolean isSettled;
    private boolean awaitsVote; // until then, the ring may not survive the loss of another member
    private boolean isLeased;
    private boolean needsUpdate;

    /** The weight that this node holds slots for. The voters may act on a lower one, so it never rises in an epoch. */
    private int weight = OwnershipStrategy.ABSENT;

    private long grantedUntilNanos; // by enough voters to keep the entry
    private long resignNanos = Long.MAX_VALUE;
    private boolean isResigning;
    private List<String> members = List.of(); // this and the next three are derived once a group asks
    private MemberTree tree = MemberTree.EMPTY;
    private List<String> voters = List.of();
    private List<String> absentVoters = List.of();
    private long session;
    private long lastSession;

    LeaseHolder(Holdings holdings, MemberLease lease, Limits limits) {
        this.holdings = holdings;
        this.lease = lease;
        this.limits = limits;
    }

    /** @param process this node's id */
    void onConfiguration(Configuration next, long process, RingContext context) {
        Entry before = entry;
        entry = next.entry(process);
        if (entry == null || before == null || next.firstEpoch() != configuration.firstEpoch()) {
            lease.end();
            isResigning = false;
            session = 0;
            grantedUntilNanos = context.nowNanos() + lease.time().durationNanos();
        }
        // With an arbiter a voter drops those that it does not hear, or is dropped. So it keeps its entry in an outage.
        if (next.hasArbiter() && next.voterIndex(process) >= 0) grantedUntilNanos = Long.MAX_VALUE;
        else
            grantedUntilNanos = Math.min(
                    grantedUntilNanos, context.nowNanos() + lease.time().durationNanos());
        // What others have said about this node's slots holds until it claims more.
        if (entry == null || before == null || entry.since() != before.since()) releasing.clear();
        releasing.keySet().removeIf(other -> next.entry(other) == null);
        configuration = next;
        members = List.of();
        tree = MemberTree.EMPTY;
        voters = List.of();
        absentVoters = List.of();
        weight = entry == null ? OwnershipStrategy.ABSENT : entry.weight();
        hasDifferentArbiters = !next.hasArbiter()
                && next.entries().stream()
                                .mapToInt(other -> other.attributes().arbiter())
                                .filter(id -> id >= Attributes.MIN_ARBITER)
                                .distinct()
                                .count()
                        > 1;
        lastSince = next.lastSince();
        isSettled = next.entries().stream().allMatch(other -> other.released() >= lastSince);
        if (isSettled) releasing.clear();
        awaitsVote = entry != null && next.voterIndex(entry.id()) < 0 && next.lacksVoters();
        needsUpdate = true;
        refreshTable(context);
    }

    void onMembers(RingMembers next, RingContext context) {
        listed = next;
        areOwnersListed = false;
        refreshTable(context);
    }

    /** Rebuilds the table. Zones come from the member list, whose instances make it cheap to see what has changed. */
    private void refreshTable(RingContext context) {
        List<Participant> participants = new ArrayList<>(configuration.entries().size());
        List<RingMembers.Live> live = listed.live();
        Map<String, Long> gone = new LinkedHashMap<>();
        int index = 0;
        for (Entry other : owners()) {
            while (index < live.size() && live.get(index).name().compareTo(other.name()) < 0) index++;
            Participant known = index < live.size() && live.get(index).name().equals(other.name())
                    ? live.get(index++).participant()
                    : null;
            if (known == null && !(context.node().member(other.name()) instanceof Member member && member.isLive()))
                gone.put(other.name(), goneOwners.getOrDefault(other.name(), context.nowNanos()));
            participants.add(
                    known != null && known.weight() == other.weight()
                            ? known
                            : new Participant(
                                    other.name(),
                                    other.weight(),
                                    RingMembers.zone(context.node().member(other.name()))));
        }
        goneOwners = gone;
        table = table.with(participants);
        hasFailedOwner = listed.failed().stream().anyMatch(name -> table.indexOf(name) >= 0);
    }

    /** Returns the owners for a node that does not take part, and so has only the member list. */
    OwnerTable listedOwners() {
        if (!areOwnersListed) listedOwners = listed.owners(listedOwners);
        areOwnersListed = true;
        return listedOwners;
    }

    /**
     * Returns whether an owner has failed, or is gone without having given up its entry, as when the list of pods lacks it.
     * After a graceful leave the member list may be ahead of the configuration, but only for a moment.
     */
    boolean hasFailedOwner(long nowNanos) {
        for (long sinceNanos : goneOwners.values())
            if (nowNanos - sinceNanos >= lease.time().overdueNanos()) return true;
        return hasFailedOwner;
    }

    /** Asks for a successor of this epoch, even if nothing else changes. */
    void endEpoch(long epoch) {
        epochToEnd = epoch;
    }

    /** Ends the session, but not the lease. The next {@link #advance} may begin another. */
    void endSession() {
        session = 0;
    }

    private List<Entry> owners() {
        return configuration.entries().stream()
                .filter(other -> other.weight() > 0)
                .toList();
    }

    /** Notes that a grant has arrived. */
    void onGrant() {
        grantedUntilNanos = Math.max(
                grantedUntilNanos, lease.grantedBy(configuration.paxosQuorum()).nanos());
    }

    /** Ends the lease if its time is up. Call this before a grant can extend it, since it may not have gaps. */
    void checkLease(RingContext context) {
        if (!isLeased || !context.hasPassed(lease.until())) return;
        CoverageProbe.LEASE_EXPIRED.hit();
        isLeased = false;
        lease.end();
        session = 0;
        holdings.clear();
    }

    void advance(Goal goal, RingContext context) {
        long now = context.nowNanos();
        checkLease(context);
        // A node that can send but not receive would otherwise keep its entry, and its keys would have no owner.
        resignNanos =
                entry == null || now < grantedUntilNanos ? Long.MAX_VALUE : Math.min(resignNanos, now + GRACE_NANOS);
        if (now >= resignNanos && !isResigning) CoverageProbe.LEASE_RESIGNED.hit();
        if (now >= resignNanos) isResigning = true;
        int limit = isResigning ? OwnershipStrategy.ABSENT : Math.min(weight, goal.weight());
        boolean leased = entry != null && !isResigning && !context.hasPassed(lease.until());
        if (!leased || limit == OwnershipStrategy.ABSENT) session = 0;
        else if (session == 0) session = ++lastSession;
        Invariant.check(
                entry == null ? limit == OwnershipStrategy.ABSENT : limit <= entry.weight(),
                "a member holds slots for no more than the weight of its entry");
        if (needsUpdate || limit != weight || leased != isLeased) {
            needsUpdate = false;
            weight = limit;
            isLeased = leased;
            holdings.set(leased ? slots(context.selfName()) : Slots.NONE, configuration.epoch());
        }
        Invariant.check(isLeased || holdings.slots().isEmpty(), "a member without a lease holds no slots");
        Invariant.check(!isLeased || !context.hasPassed(lease.until()), "a lease holds on both clocks");
        Invariant.check(isLeased || session == 0, "a session ends with its lease");
    }

    private Slots slots(String self) {
        Slots mine = ownSlots.in(table, self, weight);
        Slots missing = mine.minus(holdings.slots());
        if (missing.isEmpty()) return mine;
        List<Entry> owners = owners();
        Invariant.check(
                owners.size() == table.participants().size(), "the table of owners is that of the configuration");
        assert owners.contains(entry) : "a member takes slots only under its own entry";
        List<Progress> progress = owners.stream()
                .map(other -> new Progress(other.since(), other.released(), releasing.get(other.id())))
                .toList();
        return mine.minus(missing).union(Handoff.available(missing, table, owners.indexOf(entry), progress));
    }

    /** Tells the members that wait for this node's listeners which slots they need not wait for. */
    void sendReleasing(RingContext context) {
        if (entry == null || holdings.isReleased()) return;
        for (Entry other : configuration.entries())
            if (other.since() > entry.released() && other.id() != entry.id())
                context.send(other.name(), new Releasing(configuration.epoch(), entry.id(), holdings.releasing()));
    }

    void onReleasing(Releasing message) {
        if (entry == null || message.epoch() != configuration.epoch() || configuration.entry(message.process()) == null)
            return;
        needsUpdate |= !message.slots().equals(releasing.put(message.process(), message.slots()));
    }

    /**
     * Returns the report for the present epoch.
     *
     * @param mayJoin whether the node has the ring's arbiter
     * @param isLeaving whether it gives up its vote
     */
    Report report(Goal goal, Attributes attributes, boolean mayJoin, boolean isLeaving, RingContext context) {
        Invariant.check(
                entry != null && !isResigning || holdings.slots().isEmpty(),
                "a member gives up its slots before its entry");
        boolean isCutOff = !lease.reachesQuorum(context.nowNanos());
        boolean endsEpoch = epochToEnd == configuration.epoch();
        // Slots would be without an owner if they went to a node that cannot get a lease.
        if (entry == null && goal.weight() != OwnershipStrategy.ABSENT && mayJoin && !isCutOff)
            return new Report(context.selfName(), goal.weight(), attributes, false, isLeaving, false, false);
        if (entry == null || isResigning)
            return new Report("", OwnershipStrategy.ABSENT, attributes, false, isLeaving, isCutOff, false);
        if (!holdings.isReleased())
            return new Report("", entry.weight(), attributes, false, false, isCutOff, endsEpoch);
        int wanted = weight < entry.weight() ? weight : goal.weight();
        return new Report("", wanted, attributes, entry.released() < lastSince, isLeaving, isCutOff, endsEpoch);
    }

    /** Returns whether the voters must act on this report, so that it should not wait for the next renewal. */
    boolean asksForChange(Report report) {
        if (entry == null) return report.weight() != OwnershipStrategy.ABSENT || report.isLeaving();
        return !keepsEntry(report) || report.isReleased();
    }

    /**
     * Returns whether this is a voter, and half of the voters or more have no entry. A group decides nothing until those are
     * replaced, and that waits for this node's first report in the epoch.
     */
    boolean isAwaitedVoter() {
        return entry != null
                && configuration.voterIndex(entry.id()) >= 0
                && 2
                                * voterNames(voter -> configuration.entry(voter.id()) == null)
                                        .size()
                        >= configuration.voters().size();
    }

    boolean keepsEntry(Report report) {
        return entry != null
                && !report.endsEpoch()
                && report.weight() == entry.weight()
                && report.attributes().equals(entry.attributes());
    }

    long nextDeadlineNanos() {
        if (entry == null || isResigning) return Long.MAX_VALUE;
        long giveUp = resignNanos == Long.MAX_VALUE ? grantedUntilNanos : resignNanos;
        return isLeased ? Math.min(giveUp, lease.until().nanos()) : giveUp;
    }

    /** Returns whether a ring that Paxos keeps cannot be handed to an arbiter, although several members have one. */
    boolean hasDifferentArbiters() {
        return hasDifferentArbiters;
    }

    boolean hasEntry() {
        return entry != null;
    }

    boolean isLeased() {
        return isLeased;
    }

    boolean isStable() {
        return isLeased && isSettled && !awaitsVote && holdings.isReleased();
    }

    /** Returns whether the table gives this node slots that their last owner has yet to hand over. */
    boolean awaitsSlots(String self) {
        return isLeased
                && !ownSlots.in(table, self, weight).minus(holdings.slots()).isEmpty();
    }

    OwnerTable table() {
        return table;
    }

    GroupView groupView() {
        Invariant.check(session == 0 || entry != null, "only a member of a group has a session");
        if (entry != null && members.isEmpty()) {
            members = configuration.entries().stream().map(Entry::name).toList();
            tree = new MemberTree(configuration.entries(), ~configuration.firstEpoch(), limits);
            voters = voterNames(voter -> configuration.entry(voter.id()) != null);
            absentVoters = voterNames(voter -> configuration.entry(voter.id()) == null);
        }
        return new GroupView(
                configuration.epoch(), members, tree, table, voters, absentVoters, session, 0, false, false);
    }

    private List<String> voterNames(Predicate<Configuration.Process> filter) {
        return configuration.voters().stream()
                .filter(filter)
                .map(Configuration.Process::name)
                .toList();
    }
}
