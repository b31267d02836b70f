package dev.grapevine.testkit.guarantees;

import dev.grapevine.NodeHealth;
import dev.grapevine.RejectedException;
import dev.grapevine.core.Limit;
import dev.grapevine.testkit.guarantees.LedgerWorkload.Append;
import dev.grapevine.testkit.guarantees.LedgerWorkload.Await;
import dev.grapevine.testkit.guarantees.LedgerWorkload.Common;
import dev.grapevine.testkit.guarantees.LedgerWorkload.Flush;
import dev.grapevine.testkit.guarantees.LedgerWorkload.Reach;
import dev.grapevine.testkit.guarantees.LedgerWorkload.Replicated;
import dev.grapevine.testkit.guarantees.LedgerWorkload.Restored;
import dev.grapevine.testkit.guarantees.LedgerWorkload.Saw;
import dev.grapevine.testkit.guarantees.LedgerWorkload.Synced;
import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Setup.Option;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/** Which writes survive, and what a wait for their replication means. */
final class LedgerInvariants {
    static final List<Invariant> ALL = List.of(
            new Invariant("writes-survive", LedgerInvariants::writesSurvive),
            new Invariant("ready-means-in-sync", LedgerInvariants::readyMeansInSync),
            new Invariant("replacement-loses-nothing", LedgerInvariants::replacementLosesNothing),
            new Invariant("one-side-keeps-its-state", LedgerInvariants::oneSideKeepsItsState),
            new Invariant("flushed-writes-survive", LedgerInvariants::flushedWritesSurvive),
            new Invariant("replication-is-true", LedgerInvariants::replicationIsTrue),
            new Invariant("failed-members-block-nobody", LedgerInvariants::failedMembersBlockNobody),
            Timed.invariant("writes-do-not-wait", LedgerInvariants::writesDoNotWait));

    private LedgerInvariants() {}

    private static void writesSurvive(History history, Checks checks) {
        Set<String> known = new LinkedHashSet<>();
        for (Call<Append> append : Values.ofSurvivors(history, Append.class))
            known.add(append.operation().key());
        for (Event<Saw> saw : history.events(Saw.class))
            if (saw.instance().isRunning()) known.add(saw.fact().key());
        for (Event<Restored> start : history.events(Restored.class))
            if (start.instance().isRunning()) known.addAll(start.fact().keys());
        for (Event<Contents> end : Contents.of(history, LedgerWorkload.LEDGER))
            requireKeys(
                    checks,
                    known,
                    end.fact().entries().keySet(),
                    end,
                    () -> ColdStarts.excusesSetAside(history, checks));
    }

    private static void readyMeansInSync(History history, Checks checks) {
        for (Event<Common> start : history.events(Common.class))
            for (Event<Synced> ready : history.events(Synced.class))
                if (ready.instance() == start.instance())
                    requireKeys(
                            checks,
                            start.fact().keys(),
                            ready.fact().keys(),
                            ready,
                            () -> Excuse.EARLIER_NEWCOMER.applies(
                                            checks,
                                            ready.fact().keys().containsAll(vouchedFor(history, start, ready.at())))
                                    || Excuse.COLD_START.applies(
                                            checks, ColdStarts.affected(history, start.at(), ready.at()))
                                    || ColdStarts.excusesSetAside(history, checks));
    }

    /** A newcomer that was syncing at the start may vouch too, and need not have what was written after its own start. */
    private static Set<String> vouchedFor(History history, Event<Common> start, double until) {
        Set<String> keys = new TreeSet<>(start.fact().keys());
        for (Event<Synced> other : history.events(Synced.class))
            if (other.instance().id() < start.instance().id() && start.at() <= other.at() && other.at() <= until)
                keys.retainAll(other.fact().keys());
        return keys;
    }

    private static void replacementLosesNothing(History history, Checks checks) {
        for (Event<Common> common : history.events(Common.class))
            for (Event<Contents> end : Contents.of(history, LedgerWorkload.LEDGER)) {
                Set<String> keys = end.fact().entries().keySet();
                requireKeys(
                        checks,
                        common.fact().keys(),
                        keys,
                        end,
                        () -> Excuse.EARLIER_NEWCOMER.applies(
                                        checks, keys.containsAll(vouchedFor(history, common, history.now())))
                                || Excuse.COLD_START.applies(checks, ColdStarts.happenedAfter(history, common.at()))
                                || (history.had(
                                                        common.at(),
                                                        history.now(),
                                                        Cause.PARTITION,
                                                        Cause.PAUSE,
                                                        Cause.CLOCK,
                                                        Cause.DRIFT)
                                                || ColdStarts.laterInstallationArrived(history, common.at()))
                                        && ColdStarts.excusesSetAside(history, checks));
            }
    }

    /** Whichever side stays has what all survivors had. A process that ends may take the winning state with it, though. */
    private static void oneSideKeepsItsState(History history, Checks checks) {
        Event<MemberWorkload.Alarms> first = ColdStarts.firstSetAside(history);
        if (first == null) return;
        if (history.instances().stream().anyMatch(ended -> !ended.isRunning() && ended.endedAt() > first.at() - 1))
            return;
        List<Set<String>> had = history.running().stream()
                .map(survivor -> everHad(history, survivor))
                .toList();
        for (Event<Contents> end : Contents.of(history, LedgerWorkload.LEDGER)) {
            Set<String> common = new TreeSet<>(had.getFirst());
            had.forEach(common::retainAll);
            requireKeys(checks, common, end.fact().entries().keySet(), end, () -> false);
        }
    }

    private static Set<String> everHad(History history, Instance process) {
        Set<String> keys = new HashSet<>();
        for (Event<Saw> saw : history.events(Saw.class))
            if (saw.instance() == process) keys.add(saw.fact().key());
        for (Event<Restored> start : history.events(Restored.class))
            if (start.instance() == process) keys.addAll(start.fact().keys());
        return keys;
    }

    private static void flushedWritesSurvive(History history, Checks checks) {
        List<Call<Flush>> flushes = history.calls(Flush.class);
        for (Event<Restored> start : history.events(Restored.class)) {
            Set<String> flushed = new TreeSet<>();
            for (Call<Flush> flush : flushes)
                if (flush.succeeded()
                        && flush.caller().id() < start.instance().id()
                        && flush.caller().pod().disk() == start.instance().pod().disk())
                    flushed.add(flush.operation().key());
            requireKeys(checks, flushed, start.fact().keys(), start, () -> ColdStarts.excusesSetAside(history, checks));
        }
    }

    private static void requireKeys(
            Checks checks, Set<String> expected, Set<String> actual, Event<?> read, BooleanSupplier isExcused) {
        if (expected.isEmpty()) return;
        List<String> lacking =
                expected.stream().filter(key -> !actual.contains(key)).toList();
        checks.require(
                lacking.isEmpty() || isExcused.getAsBoolean(),
                read.at(),
                lacking.isEmpty() ? "" : lacking.getFirst(),
                () -> read.instance() + " lacks " + lacking.size() + " of " + expected.size() + " keys, first "
                        + lacking.getFirst());
    }

    private static void replicationIsTrue(History history, Checks checks) {
        for (Event<Replicated> done : history.events(Replicated.class)) {
            Replicated wait = done.fact();
            Set<String> holders = new TreeSet<>(wait.holders());
            if (!holders.containsAll(wait.members()) || !holders.containsAll(wait.live()))
                addFormerHolders(history, done, holders);
            boolean holds = holders.size() >= wait.count()
                    && switch (wait.reach()) {
                        case ALL ->
                            holders.containsAll(wait.members()) && holders.containsAll(olderPeers(history, done));
                        case QUORUM -> 2 * wait.count() > hosts(history, wait.members());
                        case TWO -> wait.count() >= 2;
                    };
            checks.require(
                    holds || ColdStarts.excusesSetAside(history, checks),
                    done.at(),
                    wait.key(),
                    () -> "only " + holders + " have had the key of " + wait);
        }
    }

    /** Returns the live members that were there before the caller, and have been within reach all the time. */
    private static List<String> olderPeers(History history, Event<Replicated> done) {
        Instance caller = done.instance();
        if (done.fact().holders().containsAll(done.fact().live())
                || Quorums.wasSeparated(history, history.lastHealthy(done.at()), done.at())) return List.of();
        return history.instances().stream()
                .filter(peer -> peer.readyAt() < caller.startedAt()
                        && peer.stoppedAt() > done.at()
                        && done.fact().live().contains(peer.name()))
                .map(Instance::name)
                .toList();
    }

    private static void addFormerHolders(History history, Event<Replicated> done, Set<String> holders) {
        for (Event<Saw> saw : history.events(Saw.class))
            if (saw.at() <= done.at() && saw.fact().key().equals(done.fact().key()))
                holders.add(saw.instance().name());
    }

    /** A quorum counts addresses, so that a pod that returns under a new name is not counted twice. */
    private static long hosts(History history, List<String> names) {
        return names.stream()
                .flatMap(name -> history.instances().stream()
                        .filter(instance -> instance.name().equals(name))
                        .limit(1))
                .map(instance -> instance.pod().host())
                .distinct()
                .count();
    }

    private static void failedMembersBlockNobody(History history, Checks checks) {
        for (Call<Await> wait : history.calls(Await.class)) {
            double end =
                    Math.min(wait.endedAt(), wait.invokedAt() + wait.operation().timeout());
            boolean isRejected = wait.failure()
                            .filter(failure -> failure.is(RejectedException.class))
                            .isPresent()
                    && history.setup().limits().containsKey(Limit.REPLICATION_WAITS);
            if (wait.operation().reach() != Reach.QUORUM && history.isHealthy(wait.invokedAt(), end) && !isRejected)
                checks.require(
                        wait.succeeded()
                                || Excuse.MINORITY_WAITS.applies(checks, hasLostHalf(history, wait.invokedAt()))
                                || Excuse.THROTTLED.applies(checks, isThrottled(history, wait.invokedAt(), end)),
                        wait.invokedAt(),
                        wait.operation().key(),
                        wait::toString);
        }
    }

    /** Returns whether the bandwidth is limited, and a member said that it lagged from early in a period to its end. */
    private static boolean isThrottled(History history, double from, double to) {
        Set<Instance> lagging = new HashSet<>();
        for (Event<MemberWorkload.Alarms> alarms : history.events(MemberWorkload.Alarms.class)) {
            if (alarms.at() > to) break;
            if (!alarms.fact().kinds().contains(NodeHealth.Kind.STATE_LAGGING)) lagging.remove(alarms.instance());
            else if (alarms.at() <= from + History.SETTLING) lagging.add(alarms.instance());
        }
        return history.setup().has(Option.SLOW_REPLICATION)
                && lagging.stream().anyMatch(instance -> instance.endedAt() > to);
    }

    /** Returns whether as many members have crashed as now run, and neither they nor others have taken their places. */
    private static boolean hasLostHalf(History history, double at) {
        long running = history.instances().stream()
                .filter(instance -> instance.wasAwake(at, at))
                .count();
        // To those who do not hear of it, a leave is a crash. Whoever joins before a crash is detected replaces nobody.
        long before = history.disturbances(0, at, Cause.CRASH, Cause.LEAVE).stream()
                .filter(end -> end.cause() == Cause.CRASH || Quorums.wasSeparated(history, end.from(), end.to()))
                .mapToLong(crash -> history.instances().stream()
                        .filter(instance -> instance.startedAt() <= crash.from() + History.SETTLING
                                && instance.endedAt() >= crash.from())
                        .filter(instance -> instance.startedAt() <= crash.from()
                                || instance.stoppedAt() > at
                                || instance.stoppedAt() == instance.endedAt())
                        .count())
                .max()
                .orElse(0);
        return 2 * running <= before;
    }

    private static void writesDoNotWait(History history, Checks checks) {
        List<Call<Append>> appends = history.calls(Append.class);
        for (Disturbance start : history.disturbances(Cause.START)) {
            if (!history.isAlone(start, HandoffInvariants.JOIN_SECONDS)) continue;
            for (Call<Append> append : appends)
                if (!start.hits(append.caller())
                        && append.operation().bytes() == 0
                        && append.invokedAt() > start.from()
                        && append.invokedAt() < start.from() + HandoffInvariants.JOIN_SECONDS - 1)
                    checks.require(
                            append.succeeded() && append.endedAt() - append.invokedAt() < 1
                                    || append.failure().isEmpty()
                                            && Excuse.THROTTLED.applies(
                                                    checks, isBehindOwnTransfer(history, append, start)),
                            append.invokedAt(),
                            append.operation().key(),
                            append::toString);
        }
    }

    /** Returns whether the writer still owed an established member a large value, so that it would wait without the newcomer too. */
    private static boolean isBehindOwnTransfer(History history, Call<Append> write, Disturbance start) {
        Set<String> large = new HashSet<>();
        for (Call<Append> earlier : history.calls(Append.class))
            if (earlier.caller() == write.caller()
                    && earlier.invokedAt() <= write.invokedAt()
                    && earlier.operation().bytes() > 0)
                large.add(earlier.operation().key());
        return history.setup().has(Option.SLOW_REPLICATION)
                && history.events(Saw.class).stream()
                        .anyMatch(saw -> saw.at() > write.invokedAt()
                                && saw.instance().readyAt() < start.from()
                                && large.contains(saw.fact().key()));
    }
}
