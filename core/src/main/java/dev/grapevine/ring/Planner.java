package dev.grapevine.ring;

import dev.grapevine.core.Limits;
import dev.grapevine.ring.Configuration.Entry;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.ring.RingMessage.Report;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Collects the members' reports for one epoch, and derives the next configuration from them. */
final class Planner {
    private final Configuration current;
    private final Limits limits;
    private final long lastSince;
    private final long epoch; // of the next configuration

    private final Map<Long, Report> reports = new HashMap<>(); // of entries and voters; never iterated
    private final Map<String, Entry> joiners = new TreeMap<>();

    private final Set<Long> released = new HashSet<>(); // never iterated
    private final Set<Long> connected = new HashSet<>(); // that reach their quorum; never iterated
    private boolean mustEndEpoch;

    Planner(Configuration current, int epochStep, Limits limits) {
        this.limits = limits;
        epoch = current.epoch() + epochStep;
        this.current = current;
        lastSince = current.lastSince();
    }

    /** Records the report of an entry or a voter. Returns whether it is new. */
    boolean onReport(long process, Report report) {
        if (report.isReleased()) released.add(process);
        if (report.isCutOff()) connected.remove(process);
        else connected.add(process);
        mustEndEpoch |= report.endsEpoch();
        return !report.equals(reports.put(process, report));
    }

    /** Records the renewal of an entry that wants nothing changed. Returns whether there is news in it. */
    boolean onBatched(long process, boolean isReleased) {
        boolean isSpare = connected.add(process) && current.voters().size() < current.targetVoters();
        return isReleased && released.add(process) || isSpare;
    }

    /** Records a request for an entry. Returns whether it is new. */
    boolean onJoin(long process, Report report) {
        Entry entry =
                new Entry(new Process(report.joinAs(), process), report.weight(), report.attributes(), epoch, epoch);
        connected.add(process);
        return !entry.equals(joiners.put(report.joinAs(), entry));
    }

    /** Returns whether a plan differs from the present configuration in more than its epoch, or a new epoch is wanted. */
    boolean differs(Configuration plan) {
        return mustEndEpoch
                || plan.votersEpoch() != current.votersEpoch()
                || plan.inheritedMillis() != current.inheritedMillis()
                || !plan.entries().equals(current.entries());
    }

    private Map<String, Entry> entries(Set<Long> expired) {
        Map<String, Entry> byName = new TreeMap<>();
        for (Entry entry : current.entries()) {
            Report report = reports.get(entry.id());
            if (expired.contains(entry.id()) || report != null && report.weight() == OwnershipStrategy.ABSENT) continue;
            Entry next = report == null ? entry : updated(entry, report);
            boolean hasReleased = entry.released() < lastSince && released.contains(entry.id());
            byName.put(entry.name(), hasReleased ? next.withReleased(current.epoch()) : next);
        }
        // A restarted member waits until the lease of its old process has ended.
        List<Entry> admitted = new ArrayList<>(joiners.values());
        admitted.removeIf(joiner -> byName.containsKey(joiner.name()));
        for (int before = -1; before != admitted.size() && !current.hasArbiter(); ) {
            before = admitted.size();
            int members = byName.size() + before;
            admitted.removeIf(joiner -> current.wouldStop(joiner.attributes().expected(), members, limits));
        }
        for (Entry joiner : admitted) byName.put(joiner.name(), joiner);
        return byName;
    }

    private Configuration next(int targetVoters, List<Process> voters, List<Entry> entries, int inheritedMillis) {
        boolean same =
                targetVoters == current.targetVoters() && Set.copyOf(voters).equals(Set.copyOf(current.voters()));
        return new Configuration(
                epoch,
                current.firstEpoch(),
                same ? current.votersEpoch() : epoch,
                targetVoters,
                same ? current.voters() : voters,
                same ? current.lastLeaver() : lastLeaver(),
                entries,
                current.arbiter(),
                inheritedMillis);
    }

    /**
     * Returns the next configuration for Paxos.
     *
     * @param expired the processes to evict
     * @param overdue those that may soon be evicted. A change of voters would delay that by a lease, so it waits
     *     unless a voter is leaving
     * @param reachable the voters that respond
     * @param arbiterWorks whether to hand the ring over to an arbiter that all members have
     */
    Configuration plan(Process self, Set<Long> expired, Set<Long> overdue, Set<Long> reachable, boolean arbiterWorks) {
        Map<String, Entry> byName = entries(expired);
        List<Entry> entries = List.copyOf(byName.values());
        boolean isSteady = isSteady(entries, overdue);
        Configuration next = next(current.targetVoters(), current.voters(), entries, 0);
        if (!canHandOver(entries) || !isSteady && current.voters().stream().noneMatch(this::isLeaving)) return next;
        int arbiter =
                next.entry(self.id()) instanceof Entry own ? own.attributes().arbiter() : Attributes.NO_ARBITER;
        if (arbiterWorks
                && isSteady
                && arbiter >= Attributes.MIN_ARBITER
                && entries.stream().allMatch(entry -> entry.attributes().arbiter() == arbiter))
            return next.keptBy(arbiter, self, limits);
        int targetVoters = entries.isEmpty() ? current.targetVoters() : targetVotersFor(entries, limits);
        return next(targetVoters, voters(targetVoters, byName, overdue, reachable), entries, 0);
    }

    /**
     * Returns the next configuration for the store. Its writer stays a voter, or its successors could not know when the
     * present voters stop granting leases. So a writer that is leaving gets null while another voter can do the job.
     *
     * @param silent the voters to drop. No others are added meanwhile, since they may have failed together
     * @param isSettled whether no further voter may be about to fail, for all that the proposer knows
     */
    @Nullable
    Configuration planWithArbiter(
            Process self,
            Set<Long> expired,
            Set<Long> overdue,
            Set<Long> silent,
            boolean isSettled,
            int inheritedMillis) {
        List<Entry> entries = List.copyOf(entries(expired).values());
        List<Entry> incumbents = new ArrayList<>();
        List<Entry> spares = new ArrayList<>();
        // A new voter voids the renewals that are under way, and a member without a vote cannot drop the next that
        // crashes.
        boolean mayAdd = silent.isEmpty()
                && (isSettled
                        || entries.size() <= current.targetVoters()
                        || !processes(entries).contains(self));
        for (Entry entry : entries)
            if (current.voterIndex(entry.id()) >= 0) {
                if (!silent.contains(entry.id())) incumbents.add(entry);
            } else if (mayAdd && connected.contains(entry.id()) && !overdue.contains(entry.id())) spares.add(entry);
        boolean isLeaving = !processes(incumbents).contains(self);
        if (isLeaving && !incumbents.isEmpty()) return null;
        List<Process> voters = new ArrayList<>(
                processes(VoterPlacement.choose(current.targetVoters() - (isLeaving ? 1 : 0), incumbents, spares)));
        if (isLeaving && !entries.isEmpty()) voters.add(self);
        return next(
                current.targetVoters(),
                isLeaving || voters.contains(self) ? voters : processes(incumbents),
                entries,
                inheritedMillis);
    }

    /**
     * A majority of the voters has a group's records. Only members can pass them on, and those that leave have done so. One
     * that has not reported in this epoch may be giving up its entry.
     */
    private boolean canHandOver(List<Entry> entries) {
        List<Process> members = processes(entries);
        return current.voters().stream()
                        .filter(voter -> members.contains(voter) && connected.contains(voter.id()) || isLeaving(voter))
                        .count()
                >= current.paxosQuorum();
    }

    private static boolean isSteady(List<Entry> entries, Set<Long> overdue) {
        return entries.stream().noneMatch(entry -> overdue.contains(entry.id()));
    }

    private boolean isLeaving(Process voter) {
        Report report = reports.get(voter.id());
        return report != null && report.isLeaving();
    }

    private String lastLeaver() {
        return current.voters().stream()
                .filter(this::isLeaving)
                .map(Process::name)
                .findFirst()
                .orElse(current.lastLeaver());
    }

    private Entry updated(Entry entry, Report report) {
        return new Entry(
                entry.process(),
                report.weight(),
                report.attributes(),
                report.weight() > entry.weight() ? epoch : entry.since(),
                entry.released());
    }

    /** An absent voter stays one until another member can replace it. */
    private List<Process> voters(int targetVoters, Map<String, Entry> entries, Set<Long> overdue, Set<Long> reachable) {
        List<Entry> incumbents = new ArrayList<>();
        List<Process> absent = new ArrayList<>();
        boolean anyLeaves = false;
        for (Process voter : current.voters()) {
            Entry entry = entries.get(voter.name());
            if (entry != null && entry.id() == voter.id()) incumbents.add(entry);
            else if (isLeaving(voter)) anyLeaves = true;
            else if (entry == null) absent.add(voter);
        }
        List<Entry> spares = entries.values().stream()
                .filter(entry -> current.voterIndex(entry.id()) < 0 && !overdue.contains(entry.id()))
                .toList();
        List<Process> voters = new ArrayList<>(processes(VoterPlacement.choose(targetVoters, incumbents, spares)));
        for (Process voter : absent)
            if (voters.size() < targetVoters && reachable.contains(voter.id())) voters.add(voter);
        // A leave must not turn the voters that respond into a minority.
        int limit = anyLeaves ? Math.min(targetVoters, 2 * voters.size() - 1) : targetVoters;
        for (Process voter : absent) if (voters.size() < limit && !voters.contains(voter)) voters.add(voter);
        return voters;
    }

    /** Returns the first configuration after a cold start or a recovery. */
    static Configuration first(long epoch, List<Entry> entries, Limits limits) {
        List<Process> voters = processes(VoterPlacement.choose(targetVotersFor(entries, limits), List.of(), entries));
        return new Configuration(
                epoch, epoch, epoch, targetVotersFor(entries, limits), voters, "", entries, Attributes.NO_ARBITER, 0);
    }

    private static int targetVotersFor(List<Entry> entries, Limits limits) {
        int expected = entries.stream()
                .mapToInt(entry -> entry.attributes().expected())
                .max()
                .orElseThrow();
        return Configuration.targetVotersFor(expected, limits);
    }

    private static List<Process> processes(List<Entry> entries) {
        return entries.stream().map(Entry::process).toList();
    }
}
