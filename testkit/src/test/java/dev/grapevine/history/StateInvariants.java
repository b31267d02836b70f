package dev.grapevine.history;

import dev.grapevine.history.Cluster.Started;
import dev.grapevine.history.StateWorkload.Add;
import dev.grapevine.history.StateWorkload.Append;
import dev.grapevine.history.StateWorkload.Await;
import dev.grapevine.history.StateWorkload.Common;
import dev.grapevine.history.StateWorkload.Contents;
import dev.grapevine.history.StateWorkload.Count;
import dev.grapevine.history.StateWorkload.Counted;
import dev.grapevine.history.StateWorkload.Delete;
import dev.grapevine.history.StateWorkload.Merge;
import dev.grapevine.history.StateWorkload.Put;
import dev.grapevine.history.StateWorkload.Reach;
import dev.grapevine.history.StateWorkload.Read;
import dev.grapevine.history.StateWorkload.Ready;
import dev.grapevine.history.StateWorkload.Remove;
import dev.grapevine.history.StateWorkload.Replicated;
import dev.grapevine.history.StateWorkload.Residue;
import dev.grapevine.history.StateWorkload.Saw;
import dev.grapevine.history.StateWorkload.Told;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Replicated state. A survivor is a process that still runs at the end of the history. */
final class StateInvariants {
    static final List<Invariant> ALL = List.of(
            new Invariant("replicas-converge", StateInvariants::replicasConverge),
            new Invariant("writes-survive", StateInvariants::writesSurvive),
            new Invariant("ready-means-in-sync", StateInvariants::readyMeansInSync),
            new Invariant("replacement-loses-nothing", StateInvariants::replacementLosesNothing),
            new Invariant("later-write-wins", StateInvariants::laterWriteWins),
            new Invariant("values-do-not-vanish", StateInvariants::valuesDoNotVanish),
            new Invariant("counted-once", StateInvariants::countedOnce),
            new Invariant("deleted-counts-stay-deleted", StateInvariants::deletedCountsStayDeleted),
            new Invariant("expiry-leaves-nothing", StateInvariants::expiryLeavesNothing),
            new Invariant("observed-remove", StateInvariants::observedRemove),
            new Invariant("siblings-kept", StateInvariants::siblingsKept),
            new Invariant("listener-gets-latest", StateInvariants::listenerGetsLatest),
            new Invariant("replication-is-true", StateInvariants::replicationIsTrue),
            new Invariant("failed-members-block-nobody", StateInvariants::failedMembersBlockNobody),
            new Invariant("writes-do-not-wait", StateInvariants::writesDoNotWait));

    private static final double SPREAD_SECONDS = 2;

    private StateInvariants() {}

    private static void replicasConverge(History history, Checks checks) {
        List<Event<Contents>> all = history.events(Contents.class);
        for (Event<Contents> other : all)
            checks.require(
                    other.fact().equals(all.getFirst().fact()),
                    other,
                    "Contents",
                    () -> "differs from " + all.getFirst().instance() + ": "
                            + difference(all.getFirst().fact(), other.fact()));
    }

    private static String difference(Contents a, Contents b) {
        Function<Contents, Set<Object>> items = contents -> Stream.of(
                        contents.keys(),
                        contents.registers().entrySet(),
                        contents.counters().entrySet(),
                        contents.elements(),
                        contents.siblings())
                .flatMap(Set::stream)
                .collect(Collectors.toCollection(LinkedHashSet::new));
        return "lacks " + without(items.apply(a), items.apply(b)) + ", has " + without(items.apply(b), items.apply(a));
    }

    private static void writesSurvive(History history, Checks checks) {
        Set<String> known = new LinkedHashSet<>();
        for (Call<Append> append : ofSurvivors(history, Append.class)) known.add(append.operation.key());
        for (Event<Saw> saw : history.events(Saw.class))
            if (saw.instance().isRunning()) known.add(saw.fact().key());
        for (Event<Contents> end : history.events(Contents.class))
            requireKeys(checks, known, end.fact().keys(), end);
    }

    private static void readyMeansInSync(History history, Checks checks) {
        for (Event<Common> common : history.events(Common.class))
            for (Event<Ready> ready : history.events(Ready.class))
                if (ready.instance() == common.instance())
                    requireKeys(
                            checks,
                            vouchedFor(history, common, ready),
                            ready.fact().keys(),
                            ready);
    }

    /** An earlier newcomer that became ready meanwhile may vouch too, and need not have what was written after its start. */
    private static Set<String> vouchedFor(History history, Event<Common> start, Event<Ready> ready) {
        Set<String> keys = new HashSet<>(start.fact().keys());
        for (Event<Common> otherStart : history.events(Common.class))
            for (Event<Ready> other : history.events(Ready.class))
                if (other.instance() == otherStart.instance()
                        && otherStart.at() < start.at()
                        && start.at() <= other.at()
                        && other.at() < ready.at()) keys.retainAll(other.fact().keys());
        return keys;
    }

    private static void replacementLosesNothing(History history, Checks checks) {
        List<Event<Common>> commons = history.events(Common.class);
        for (Event<Common> common : commons) {
            // A running member that is not ready yet is only sure to get what was common when it started.
            Set<String> keys = new TreeSet<>(common.fact().keys());
            for (Event<Common> earlier : commons) {
                Instance syncing = earlier.instance();
                if (earlier.at() < common.at() && Math.min(syncing.readyAt, syncing.endedAt) > common.at())
                    keys.retainAll(earlier.fact().keys());
            }
            for (Event<Contents> end : history.events(Contents.class))
                requireKeys(checks, keys, end.fact().keys(), end);
        }
    }

    private static void requireKeys(Checks checks, Set<String> expected, Set<String> actual, Event<?> witness) {
        List<String> lacking = without(expected, actual);
        checks.require(
                lacking.isEmpty(),
                witness,
                lacking.isEmpty() ? "" : lacking.getFirst(),
                () -> "lacks " + lacking.size() + " of " + expected.size() + " keys, first " + lacking.getFirst());
    }

    private static void laterWriteWins(History history, Checks checks) {
        for (Call<Put> put : ofSurvivors(history, Put.class))
            for (Event<Contents> end : history.events(Contents.class)) {
                String shown = end.fact().registers().get(put.operation.register());
                boolean isLast = history.isHealthy(put.invokedAt, history.end())
                        && history.calls(Put.class).getLast() == put;
                checks.require(
                        isLast ? shown.equals(put.operation.value()) : !shown.equals(put.operation.previous()),
                        put.invocation,
                        put.operation.register(),
                        () -> end.instance() + " ends with " + shown);
            }
    }

    private static void valuesDoNotVanish(History history, Checks checks) {
        Set<List<Object>> hadValue = new HashSet<>();
        for (Event<Read> read : history.events(Read.class)) {
            List<Object> replica = List.of(read.instance(), read.fact().register());
            boolean absent = read.fact().value().equals(StateWorkload.ABSENT);
            if (hadValue.contains(replica))
                checks.require(!absent, read, read.fact().register(), () -> "the value has vanished");
            if (!absent) hadValue.add(replica);
        }
    }

    private static void countedOnce(History history, Checks checks) {
        Map<String, Long> required = new TreeMap<>();
        for (Call<Count> count : ofSurvivors(history, Count.class))
            required.merge(count.operation.counter(), Math.abs(count.operation.delta()), (a, b) -> a | b);
        for (Event<Counted> read : history.events(Counted.class)) {
            String counter = read.fact().counter();
            long bits = Math.abs(read.fact().value());
            long invoked = 0;
            for (Event<Count> count : history.events(Count.class))
                if (count.at() <= read.at() && count.fact().counter().equals(counter))
                    invoked |= Math.abs(count.fact().delta());
            checks.require((bits & ~invoked) == 0, read, counter, () -> "more than the sum of all changes");
            if (read.instance().isRunning()) required.merge(counter, bits, (a, b) -> a | b);
        }
        for (Event<Delete> delete : history.events(Delete.class))
            for (Event<Count> count : history.events(Count.class))
                if (count.fact().counter().equals(delete.fact().counter()) && !follows(history, count, delete))
                    required.computeIfPresent(
                            count.fact().counter(),
                            (counter, bits) -> bits & ~count.fact().delta());
        for (Event<Contents> end : history.events(Contents.class))
            required.forEach((counter, bits) -> {
                long lacking = bits & ~Math.abs(end.fact().counters().get(counter));
                checks.require(lacking == 0, end, counter, () -> counter + " lacks changes that sum to " + lacking);
            });
    }

    /** Returns whether a change was certainly made by a member that had the delete. */
    private static boolean follows(History history, Event<Count> count, Event<Delete> delete) {
        if (count.instance() == delete.instance()) return count.at() > delete.at();
        double since = count.at() - SPREAD_SECONDS;
        return since > delete.at() && delete.instance().isRunning() && history.isHealthy(since, count.at());
    }

    private static void deletedCountsStayDeleted(History history, Checks checks) {
        for (Call<Delete> delete : ofSurvivors(history, Delete.class))
            for (Event<Contents> end : history.events(Contents.class)) {
                String counter = delete.operation.counter();
                long revived = delete.operation.value() & end.fact().counters().get(counter);
                checks.require(
                        revived == 0,
                        delete.invocation,
                        counter,
                        () -> end.instance() + " still counts changes that sum to " + revived);
            }
    }

    private static void expiryLeavesNothing(History history, Checks checks) {
        for (Event<Residue> end : history.events(Residue.class))
            checks.require(
                    end.fact().bytes() == 0, end, "Expiring", () -> end.fact().bytes() + " bytes are left");
    }

    private static void observedRemove(History history, Checks checks) {
        Set<String> maybeRemoved = new HashSet<>();
        for (Event<Remove> remove : history.events(Remove.class))
            maybeRemoved.add(remove.fact().element());
        for (Event<Contents> end : history.events(Contents.class)) {
            Set<String> elements = end.fact().elements();
            for (Call<Add> add : ofSurvivors(history, Add.class)) {
                String element = add.operation.element();
                checks.require(
                        elements.contains(element) || maybeRemoved.contains(element),
                        add.invocation,
                        element,
                        () -> end.instance() + " lacks the element");
            }
            for (Call<Remove> remove : ofSurvivors(history, Remove.class))
                checks.require(
                        !elements.contains(remove.operation.element()),
                        remove.invocation,
                        remove.operation.element(),
                        () -> end.instance() + " still has the element");
        }
    }

    private static void siblingsKept(History history, Checks checks) {
        Set<String> maybeSuperseded = new HashSet<>();
        for (Event<Merge> merge : history.events(Merge.class))
            maybeSuperseded.addAll(merge.fact().siblings());
        for (Event<Contents> end : history.events(Contents.class))
            for (Call<Merge> merge : ofSurvivors(history, Merge.class)) {
                Set<String> siblings = end.fact().siblings();
                String value = merge.operation.value();
                boolean kept = siblings.contains(value) || maybeSuperseded.contains(value);
                checks.require(
                        kept && Collections.disjoint(siblings, merge.operation.siblings()),
                        merge.invocation,
                        merge.operation.cart(),
                        () -> end.instance() + " ends with " + siblings);
            }
    }

    private static void listenerGetsLatest(History history, Checks checks) {
        for (Event<Contents> end : history.events(Contents.class)) {
            Map<String, String> told = new TreeMap<>();
            for (Event<Told> change : history.events(Told.class))
                if (change.instance() == end.instance())
                    told.put(change.fact().register(), change.fact().value());
            told.forEach((register, value) -> checks.require(
                    value.equals(end.fact().registers().get(register)),
                    end,
                    register,
                    () -> "the listener was last told " + register + "=" + value));
        }
    }

    private static void replicationIsTrue(History history, Checks checks) {
        for (Event<Replicated> done : history.events(Replicated.class)) {
            Replicated wait = done.fact();
            Set<String> holders = new TreeSet<>(wait.holders());
            for (Event<Saw> saw : history.events(Saw.class))
                if (saw.at() <= done.at() && saw.fact().key().equals(wait.key())) holders.add(saw.instance().name);
            boolean holds = holders.size() >= wait.result().count()
                    && switch (wait.reach()) {
                        case ALL -> holders.containsAll(wait.result().members());
                        case QUORUM ->
                            2 * wait.result().count()
                                    > hosts(history, wait.result().members());
                        case TWO -> wait.result().count() >= 2;
                    };
            checks.require(holds, done, wait.key(), () -> "only " + holders + " have had the key");
        }
    }

    /** A quorum counts addresses, so that a pod that returns under a new name is not counted twice. */
    private static long hosts(History history, List<String> names) {
        return history.instances().stream()
                .filter(instance -> names.contains(instance.name))
                .map(instance -> instance.host)
                .distinct()
                .count();
    }

    private static void failedMembersBlockNobody(History history, Checks checks) {
        for (Call<Await> wait : history.calls(Await.class)) {
            double end = Math.min(wait.endedAt, wait.invokedAt + wait.operation.timeout());
            if (wait.operation.reach() != Reach.QUORUM && history.isHealthy(wait.invokedAt, end))
                checks.require(wait.succeeded(), wait.invocation, wait.operation.key(), wait::outcome);
        }
    }

    private static void writesDoNotWait(History history, Checks checks) {
        for (Event<Started> start : history.events(Started.class)) {
            if (!history.isOnlyDisturbance(start.at(), RingInvariants.JOIN_SECONDS)) continue;
            for (Call<Append> append : history.calls(Append.class))
                if (append.caller != start.instance()
                        && append.invokedAt > start.at()
                        && append.invokedAt < start.at() + RingInvariants.JOIN_SECONDS - 1)
                    checks.require(
                            append.succeeded() && append.endedAt - append.invokedAt < 1,
                            append.invocation,
                            append.operation.key(),
                            () -> "the write ended at " + append.endedAt);
        }
    }

    /** Returns the acknowledged calls of survivors, whose effect nothing excuses from being there. */
    private static <T> List<Call<T>> ofSurvivors(History history, Class<T> type) {
        return history.calls(type).stream()
                .filter(call -> call.succeeded() && call.caller.isRunning())
                .toList();
    }

    private static <T> List<T> without(Set<T> all, Set<T> excluded) {
        return all.stream().filter(item -> !excluded.contains(item)).toList();
    }
}
