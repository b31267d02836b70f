package dev.grapevine.testkit.guarantees;

import dev.grapevine.NodeHealth;
import dev.grapevine.testkit.guarantees.CounterWorkload.Common;
import dev.grapevine.testkit.guarantees.CounterWorkload.Count;
import dev.grapevine.testkit.guarantees.CounterWorkload.Counted;
import dev.grapevine.testkit.guarantees.CounterWorkload.Delete;
import dev.grapevine.testkit.guarantees.CounterWorkload.Residue;
import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Lifecycle;
import dev.grapevine.testkit.history.Setup.Option;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/** Counters. */
final class CounterInvariants {
    private static final double SPREAD_SECONDS = 2;

    static final List<Invariant> ALL = List.of(
            new Invariant("never-counted-twice", CounterInvariants::neverCountedTwice),
            new Invariant("counted-once", CounterInvariants::countedOnce),
            new Invariant("deleted-counts-stay-deleted", CounterInvariants::deletedCountsStayDeleted),
            new Invariant("expiry-leaves-nothing", CounterInvariants::expiryLeavesNothing));

    private CounterInvariants() {}

    private static void neverCountedTwice(History history, Checks checks) {
        List<Call<Count>> counts = history.calls(Count.class);
        Map<String, Long> invoked = new HashMap<>();
        int next = 0;
        for (Event<Counted> read : history.events(Counted.class)) {
            for (; next < counts.size() && counts.get(next).invokedAt() <= read.at(); next++)
                invoked.merge(
                        counts.get(next).operation().counter(),
                        Math.abs(counts.get(next).operation().delta()),
                        Long::sum);
            String counter = read.fact().counter();
            long value = Math.abs(read.fact().value());
            long all = invoked.getOrDefault(counter, 0L);
            checks.require(
                    counter.equals(CounterWorkload.TOTAL) ? value <= all : (value & ~all) == 0,
                    read.at(),
                    counter,
                    () -> counter + " is " + read.fact().value() + " on " + read.instance()
                            + ", which no choice of its changes gives");
        }
    }

    private static void countedOnce(History history, Checks checks) {
        Map<String, Long> required = new TreeMap<>();
        BiConsumer<String, Long> require = (counter, bits) -> required.merge(counter, Math.abs(bits), (a, b) -> a | b);
        for (Call<Count> count : Values.ofSurvivors(history, Count.class))
            require.accept(count.operation().counter(), count.operation().delta());
        for (Event<Counted> read : history.events(Counted.class))
            if (read.instance().isRunning())
                require.accept(read.fact().counter(), read.fact().value());
        for (Event<Common> common : history.events(Common.class))
            if (!ColdStarts.happenedAfter(history, common.at()))
                require.accept(common.fact().counter(), common.fact().bits());
        required.remove(CounterWorkload.TOTAL);
        List<Call<Count>> counts = history.calls(Count.class);
        for (Call<Delete> delete : history.calls(Delete.class))
            for (Call<Count> count : counts)
                if (count.operation().counter().equals(delete.operation().counter())
                        && !follows(history, count, delete))
                    required.computeIfPresent(
                            count.operation().counter(),
                            (counter, bits) -> bits & ~count.operation().delta());
        long total = requiredTotal(history, counts);
        for (Event<Contents> end : Contents.of(history, CounterWorkload.COUNTERS)) {
            required.forEach((counter, bits) -> {
                long lacking = bits & ~Math.abs(value(end, counter));
                checks.require(
                        lacking == 0 || ColdStarts.excusesSetAside(history, checks),
                        end.at(),
                        counter,
                        () -> "on " + end.instance() + ", " + counter + " lacks changes that sum to " + lacking);
            });
            checks.require(
                    value(end, CounterWorkload.TOTAL) >= total || ColdStarts.excusesSetAside(history, checks),
                    end.at(),
                    CounterWorkload.TOTAL,
                    () -> "on " + end.instance() + ", the total is " + value(end, CounterWorkload.TOTAL)
                            + " instead of at least " + total);
        }
    }

    /** What a survivor has read, plus what survivors added later; or everything, if all that left have handed over. */
    private static long requiredTotal(History history, List<Call<Count>> counts) {
        List<Call<Count>> acknowledged = counts.stream()
                .filter(count ->
                        count.succeeded() && count.operation().counter().equals(CounterWorkload.TOTAL))
                .toList();
        boolean isNothingLost = !history.had(0, history.now(), Cause.CRASH)
                && history.events(Lifecycle.Left.class).stream()
                        .allMatch(left -> left.fact().unconfirmed().isEmpty())
                && !ColdStarts.affected(history, 0, history.now());
        if (isNothingLost) return acknowledged.size();
        double[] kept = acknowledged.stream()
                .filter(count -> count.caller().isRunning())
                .mapToDouble(Call::invokedAt)
                .toArray();
        long total = kept.length;
        int earlier = 0;
        for (Event<Counted> read : history.events(Counted.class)) {
            while (earlier < kept.length && kept[earlier] <= read.at()) earlier++;
            if (read.instance().isRunning() && read.fact().counter().equals(CounterWorkload.TOTAL))
                total = Math.max(total, read.fact().value() + kept.length - earlier);
        }
        return total;
    }

    private static long value(Event<Contents> end, String counter) {
        return Long.parseLong(end.fact().entries().getOrDefault(counter, "0"));
    }

    /** Returns whether a change was certainly made by a member that had the delete. */
    private static boolean follows(History history, Call<Count> count, Call<Delete> delete) {
        if (count.caller() == delete.caller()) return count.invokedAt() > delete.endedAt();
        double since = count.invokedAt() - SPREAD_SECONDS * history.setup().slowness();
        boolean isFast = history.setup().limits().isEmpty() && !history.setup().has(Option.SLOW_REPLICATION);
        return isFast
                && since > delete.endedAt()
                && delete.caller().isRunning()
                && history.isHealthy(since, count.invokedAt());
    }

    private static void deletedCountsStayDeleted(History history, Checks checks) {
        for (Call<Delete> delete : Values.ofSurvivors(history, Delete.class))
            for (Event<Contents> end : Contents.of(history, CounterWorkload.COUNTERS)) {
                String counter = delete.operation().counter();
                long revived = delete.operation().value() & value(end, counter);
                checks.require(
                        revived == 0 || ColdStarts.excusesSetAside(history, checks),
                        delete.invokedAt(),
                        counter,
                        () -> end.instance() + " still counts changes that sum to " + revived + ", although " + delete);
            }
    }

    private static void expiryLeavesNothing(History history, Checks checks) {
        if (history.had(0, history.now(), Cause.CLOCK, Cause.DRIFT)) return;
        // The values of these workloads may be expiring just now.
        boolean allHaveExpired =
                Collections.disjoint(history.setup().workloads(), Set.of("expiry", "sessions", "jobs"));
        for (Event<Residue> end : Values.finalReads(history, Residue.class)) {
            boolean canPurge = history.isHealthy(end.at(), end.at())
                    && history.running().size() > 1
                    && !isOnlyHostLeft(history)
                    && !history.had(0, end.at(), Cause.PAUSE)
                    && !HealthInvariants.isReported(
                            history, Set.of(NodeHealth.Feature.MEMBERSHIP, NodeHealth.Feature.STATE), end.at());
            long bytes = end.fact().bytes()
                    + (allHaveExpired && canPurge ? end.fact().expiredBytes() : 0);
            checks.require(bytes == 0, end.at(), "Residue", () -> bytes + " bytes are left on " + end.instance());
        }
    }

    /** One host's clock purges nothing for another writer until the failed members, which may only be cut off, are reaped. */
    private static boolean isOnlyHostLeft(History history) {
        long machines = history.running().stream()
                .map(instance -> instance.pod().machine())
                .distinct()
                .count();
        return machines == 1
                && history.events(MemberWorkload.FinalHealth.class).stream()
                        .anyMatch(health -> health.fact().failedMembers() > 0);
    }
}
