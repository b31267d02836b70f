package dev.grapevine.ring;

import dev.grapevine.ring.Configuration.Entry;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.ring.RingMessage.Report;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/** Collects the members' reports for one epoch, and derives the next configuration from them. */
final class Planner {
    private final Configuration current;
    private final long lastSince;
    private final Map<Long, Report> reports = new HashMap<>(); // of entries and voters; never iterated
    private final Map<String, Entry> joiners = new TreeMap<>();

    Planner(Configuration current) {
        this.current = current;
        lastSince = current.lastSince();
    }

    /** Records the report of an entry or a voter. Returns whether it is new. */
    boolean onReport(long process, Report report) {
        return !report.equals(reports.put(process, report));
    }

    /** Records a request for an entry. Returns whether it is new. */
    boolean onJoin(long process, Report report) {
        long epoch = current.epoch() + 1;
        Entry entry =
                new Entry(new Process(report.joinAs(), process), report.weight(), report.expected(), epoch, epoch);
        return !entry.equals(joiners.put(report.joinAs(), entry));
    }

    /** Returns whether a plan differs from the present configuration in more than its epoch. */
    boolean differs(Configuration plan) {
        return plan.votersEpoch() != current.votersEpoch() || !plan.entries().equals(current.entries());
    }

    /**
     * Returns the next configuration.
     *
     * @param expired the processes to evict
     * @param overdue those that may soon be evicted. A change of voters would delay that by a lease, so it waits
     * @param reachable the voters that respond
     * @param zones by member name
     */
    Configuration plan(Set<Long> expired, Set<Long> overdue, Set<Long> reachable, Function<String, String> zones) {
        long epoch = current.epoch() + 1;
        Map<String, Entry> byName = new TreeMap<>();
        for (Entry entry : current.entries()) {
            Report report = reports.get(entry.id());
            if (expired.contains(entry.id()) || report != null && report.weight() == Coordination.ABSENT) continue;
            byName.put(entry.name(), report == null ? entry : updated(entry, report));
        }
        joiners.forEach(byName::putIfAbsent); // a restarted member waits until the lease of its old process has ended
        List<Entry> entries = List.copyOf(byName.values());
        int seats = current.seats();
        List<Process> voters = current.voters();
        if (entries.stream().noneMatch(entry -> overdue.contains(entry.id()))) {
            if (!entries.isEmpty()) seats = seatsFor(entries);
            voters = voters(seats, byName, reachable, zones);
        }
        boolean same = seats == current.seats() && Set.copyOf(voters).equals(Set.copyOf(current.voters()));
        return same
                ? new Configuration(
                        epoch,
                        current.firstEpoch(),
                        current.votersEpoch(),
                        seats,
                        current.voters(),
                        current.lastLeaver(),
                        entries)
                : new Configuration(epoch, current.firstEpoch(), epoch, seats, voters, lastLeaver(), entries);
    }

    private String lastLeaver() {
        for (Process voter : current.voters()) {
            Report report = reports.get(voter.id());
            if (report != null && report.isLeaving()) return voter.name();
        }
        return current.lastLeaver();
    }

    private Entry updated(Entry entry, Report report) {
        return new Entry(
                entry.process(),
                report.weight(),
                report.expected(),
                report.weight() > entry.weight() ? current.epoch() + 1 : entry.since(),
                report.isReleased() && entry.released() < lastSince ? current.epoch() : entry.released());
    }

    /** Voters keep their seats while they have an entry. An absent voter keeps it until another member can take it. */
    private List<Process> voters(
            int seats, Map<String, Entry> entries, Set<Long> reachable, Function<String, String> zones) {
        List<Process> voters = new ArrayList<>();
        List<Process> absent = new ArrayList<>();
        boolean anyLeaves = false;
        for (Process voter : current.voters()) {
            Entry entry = entries.get(voter.name());
            Report report = reports.get(voter.id());
            if (entry != null && entry.id() == voter.id()) voters.add(voter);
            else if (report != null && report.isLeaving()) anyLeaves = true;
            else if (entry == null) absent.add(voter);
        }
        while (voters.size() > seats) voters.removeLast();
        fillSeats(voters, seats, List.copyOf(entries.values()), zones);
        for (Process voter : absent) if (voters.size() < seats && reachable.contains(voter.id())) voters.add(voter);
        // A leave must not turn the voters that respond into a minority.
        int limit = anyLeaves ? Math.min(seats, 2 * voters.size() - 1) : seats;
        for (Process voter : absent) if (voters.size() < limit && !voters.contains(voter)) voters.add(voter);
        return voters;
    }

    /** Returns the first configuration after a cold start or a recovery. */
    static Configuration first(long epoch, List<Entry> entries, Function<String, String> zones) {
        List<Process> voters = new ArrayList<>();
        fillSeats(voters, seatsFor(entries), entries, zones);
        return new Configuration(epoch, epoch, epoch, seatsFor(entries), voters, "", entries);
    }

    private static int seatsFor(List<Entry> entries) {
        return Configuration.seatsFor(
                entries.stream().mapToInt(Entry::expected).max().orElseThrow());
    }

    /** Prefers the zone with the fewest voters, and within it a pseudo-random member. */
    private static void fillSeats(
            List<Process> voters, int seats, List<Entry> entries, Function<String, String> zones) {
        if (voters.size() >= seats) return;
        Map<String, Integer> votersByZone = new HashMap<>();
        for (Process voter : voters) votersByZone.merge(zones.apply(voter.name()), 1, Integer::sum);
        List<Process> candidates = new ArrayList<>();
        for (Entry entry : entries) if (!voters.contains(entry.process())) candidates.add(entry.process());
        Comparator<Process> preference = Comparator.comparingInt(
                        (Process process) -> votersByZone.getOrDefault(zones.apply(process.name()), 0))
                .thenComparingLong(process -> Hash.of(process.name()));
        while (voters.size() < seats && !candidates.isEmpty()) {
            Process best = candidates.stream().min(preference).orElseThrow();
            candidates.remove(best);
            voters.add(best);
            votersByZone.merge(zones.apply(best.name()), 1, Integer::sum);
        }
    }
}
