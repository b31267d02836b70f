package dev.grapevine.ring;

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
import java.util.TreeSet;

/** Collects the members' reports for one epoch, and derives the next configuration from them. */
final class Planner {
    private final Configuration current;
    private final long lastSince;
    private final long epoch; // of the next configuration

    private final Map<Long, Report> reports = new HashMap<>(); // of entries and voters; never iterated
    private final Map<String, Entry> joiners = new TreeMap<>();

    private final Set<Long> released = new HashSet<>(); // never iterated
    private boolean isRecorded;
    private boolean mustEndEpoch;

    Planner(Configuration current, int epochStep) {
        epoch = current.epoch() + epochStep;
        this.current = current;
        lastSince = current.lastSince();
    }

    /** Records the report of an entry or a voter. Returns whether it is new. */
    boolean onReport(long process, Report report) {
        if (report.isReleased()) onReleased(process);
        return !report.equals(reports.put(process, report));
    }

    /** Records that an entry has released this epoch. Returns whether that is new. */
    boolean onReleased(long process) {
        return released.add(process);
    }

    /** Records a request for an entry. Returns whether it is new. */
    boolean onJoin(long process, Report report) {
        Entry entry =
                new Entry(new Process(report.joinAs(), process), report.weight(), report.attributes(), epoch, epoch);
        return !entry.equals(joiners.put(report.joinAs(), entry));
    }

    /** Notes that the arbiter has this epoch. Returns whether that is new. */
    boolean onRecorded() {
        boolean isNew = !isRecorded;
        isRecorded = true;
        return isNew;
    }

    void endEpoch() {
        mustEndEpoch = true;
    }

    /** Returns whether a plan differs from the present configuration in more than its epoch, or a new epoch is wanted. */
    boolean differs(Configuration plan) {
        return mustEndEpoch
                || plan.votersEpoch() != current.votersEpoch()
                || !plan.entries().equals(current.entries())
                || !plan.rivals().equals(current.rivals());
    }

    /**
     * Returns the next configuration.
     *
     * @param expired the processes to evict
     * @param overdue those that may soon be evicted. A change of voters would delay that by a lease, so it waits
     *     unless a voter is leaving
     * @param reachable the voters that respond
     */
    Configuration plan(Set<Long> expired, Set<Long> overdue, Set<Long> reachable) {
        Map<String, Entry> byName = new TreeMap<>();
        for (Entry entry : current.entries()) {
            Report report = reports.get(entry.id());
            if (expired.contains(entry.id()) || report != null && report.weight() == OwnershipStrategy.ABSENT) continue;
            Entry next = report == null ? entry : updated(entry, report);
            boolean hasReleased = entry.released() < lastSince && released.contains(entry.id());
            byName.put(entry.name(), hasReleased ? next.withReleased(current.epoch()) : next);
        }
        joiners.forEach(byName::putIfAbsent); // a restarted member waits until the lease of its old process has ended
        List<Entry> entries = List.copyOf(byName.values());
        int targetVoters = current.targetVoters();
        List<Process> voters = current.voters();
        if (canHandOver(entries)
                && (current.voters().stream().anyMatch(this::isLeaving)
                        || entries.stream().noneMatch(entry -> overdue.contains(entry.id())))) {
            if (!entries.isEmpty()) targetVoters = targetVotersFor(entries);
            voters = voters(targetVoters, byName, overdue, reachable);
        }
        boolean same =
                targetVoters == current.targetVoters() && Set.copyOf(voters).equals(Set.copyOf(current.voters()));
        return same
                ? new Configuration(
                        epoch,
                        current.firstEpoch(),
                        current.votersEpoch(),
                        targetVoters,
                        current.voters(),
                        current.lastLeaver(),
                        entries,
                        rivals(entries))
                : new Configuration(
                        epoch,
                        current.firstEpoch(),
                        epoch,
                        targetVoters,
                        voters,
                        lastLeaver(),
                        entries,
                        rivals(entries));
    }

    /** A member that loses its entry against its will may be taking over, until the arbiter knows or the member is back. */
    private List<Long> rivals(List<Entry> entries) {
        boolean wasAnyone = current.rivals().equals(Configuration.ANYONE)
                && (!isRecorded || Configuration.alwaysNeedArbiter(current.entries()));
        if (wasAnyone || !Configuration.haveArbiter(entries) || Configuration.alwaysNeedArbiter(entries))
            return Configuration.ANYONE;
        Set<Long> rivals = new TreeSet<>(isRecorded ? List.of() : current.rivals());
        for (Entry entry : current.entries()) {
            Report report = reports.get(entry.id());
            if (report == null || report.weight() != OwnershipStrategy.ABSENT || report.isCutOff())
                rivals.add(entry.id());
        }
        for (Entry entry : entries) rivals.remove(entry.id());
        return rivals.size() > Configuration.MAX_ENTRIES ? Configuration.ANYONE : List.copyOf(rivals);
    }

    /** A majority of the voters has a group's records. Only members can pass them on, and those that leave have done so. */
    private boolean canHandOver(List<Entry> entries) {
        List<Process> members = processes(entries);
        return current.voters().stream()
                        .filter(voter -> members.contains(voter) || isLeaving(voter))
                        .count()
                >= current.paxosQuorum();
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
    static Configuration first(long epoch, List<Entry> entries) {
        List<Process> voters = processes(VoterPlacement.choose(targetVotersFor(entries), List.of(), entries));
        return new Configuration(
                epoch, epoch, epoch, targetVotersFor(entries), voters, "", entries, Configuration.ANYONE);
    }

    private static int targetVotersFor(List<Entry> entries) {
        int expected = entries.stream()
                .mapToInt(entry -> entry.attributes().expected())
                .max()
                .orElseThrow();
        return Configuration.targetVotersFor(
                Configuration.haveArbiter(entries) ? Math.min(expected, entries.size()) : expected);
    }

    private static List<Process> processes(List<Entry> entries) {
        return entries.stream().map(Entry::process).toList();
    }
}
