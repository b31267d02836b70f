package dev.grapevine.testkit.guarantees;

import dev.grapevine.NodeHealth;
import dev.grapevine.coordination.JobStatus;
import dev.grapevine.testkit.guarantees.JobWorkload.Begins;
import dev.grapevine.testkit.guarantees.JobWorkload.Ends;
import dev.grapevine.testkit.guarantees.JobWorkload.Outcome;
import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Lifecycle;
import dev.grapevine.testkit.history.Period;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

/** Scheduled jobs. */
final class JobInvariants {
    static final double MAX_RATE_DIFFERENCE = 0.09;

    private static final long MAX_CLOCK_STEP_MILLIS = Duration.ofHours(3).toMillis();

    /** For the group to learn that a clock is right again: a choice, of several lease renewals. */
    private static final double CORRECTION_SECONDS = 30;

    /** A lease, and 10 % for drift. */
    private static final double EVICTION_SECONDS = 4.4;

    /** The longest backoff, and some runs before it. */
    private static final double RETRY_SECONDS = 35;

    /** An arbiter that a rollout has added has all records after this time. */
    private static final double REPAIR_SECONDS = 11;

    /** For a member to learn of an order or a change of readiness, which takes a second, and to act. */
    private static final double REACTION_SECONDS = 3;

    /** The job is then overdue, or its run far longer than usual. */
    private static final double HUNG_SECONDS = 90;

    static final List<Invariant> ALL = List.of(
            new Invariant("occurrence-starts-once", JobInvariants::occurrenceStartsOnce),
            new Invariant("schedule-moves-forward", JobInvariants::scheduleMovesForward),
            new Invariant("occurrences-run", JobInvariants::occurrencesRun),
            new Invariant("retries-finish", JobInvariants::retriesFinish),
            new Invariant("paused-job-stays-paused", JobInvariants::pausedJobStaysPaused),
            new Invariant("run-is-done-or-reported", JobInvariants::runIsDoneOrReported),
            new Invariant("retry-goes-elsewhere", JobInvariants::retryGoesElsewhere),
            new Invariant("no-occurrence-vanishes", JobInvariants::noOccurrenceVanishes),
            new Invariant("hung-run-ends-or-is-reported", JobInvariants::hungRunEndsOrIsReported),
            new Invariant("unready-member-takes-no-work", JobInvariants::unreadyMemberTakesNoWork));

    private JobInvariants() {}

    private static List<Event<Begins>> runs(History history, String job) {
        return history.events(Begins.class).stream()
                .filter(run -> run.fact().job().equals(job))
                .toList();
    }

    /** Returns how each run of a job has ended, by process and token. A run whose process was killed has no end. */
    private static Map<List<Object>, Event<Ends>> ends(History history, String job) {
        Map<List<Object>, Event<Ends>> ends = new HashMap<>();
        for (Event<Ends> end : history.events(Ends.class))
            if (end.fact().job().equals(job))
                ends.put(List.of(end.instance(), end.fact().token()), end);
        return ends;
    }

    private static Outcome outcome(Map<List<Object>, Event<Ends>> ends, Event<Begins> run) {
        Event<Ends> end = ends.get(List.of(run.instance(), run.fact().token()));
        return end == null ? Outcome.CANCELLED : end.fact().outcome();
    }

    /** Returns whether a group without an arbiter has stood still during a period, because its voters had lost their memory. */
    static boolean mayHaveLostRecord(History history, double from, double to) {
        List<Tenure> sessions = new ArrayList<>(GroupWorkload.sessions(history));
        sessions.sort(Comparator.comparingDouble(session -> session.from));
        return Tenure.gaps(sessions, history.now()).stream()
                .anyMatch(gap -> gap.from() > 0 && gap.overlaps(from, to) && haveVotersForgotten(history, gap));
    }

    /** A minority of the voters is enough if others were out of reach, since those may have missed the last writes. */
    private static boolean haveVotersForgotten(History history, Period gap) {
        double since = history.lastHealthy(gap.from());
        boolean shareArbiter =
                Quorums.otherArbiters(history, since, gap.to()).findAny().isEmpty()
                        && Quorums.participantsBetween(history, since - REPAIR_SECONDS, gap.from())
                                .allMatch(instance -> instance.pod().hasArbiter());
        if (shareArbiter) return false;
        long ended = Quorums.participantsBetween(history, since, gap.to())
                .filter(instance -> instance.stoppedAt() <= gap.to())
                .count();
        return ended > 0
                && (ended > Quorums.tolerated(history, since) || Quorums.wasSeparated(history, since, gap.to()));
    }

    /** Returns the largest share of the participants that has been on machines whose clocks had jumped by more than this. */
    private static double wrongClocks(History history, double until, long millis) {
        List<WrongClock> wrong = wrongClockPeriods(history, millis);
        if (wrong.isEmpty()) return 0;
        List<Tenure> sessions = GroupWorkload.sessions(history);
        return DoubleStream.concat(
                        wrong.stream().mapToDouble(clock -> clock.period.from()),
                        sessions.stream().flatMapToDouble(session -> DoubleStream.of(session.from, session.to)))
                .filter(at -> at <= until)
                // A member loses its lease first, also when its clock jumps, and its clock counts until it is evicted.
                .flatMap(at -> DoubleStream.of(
                        shareOfWrong(sessions.stream().filter(session -> session.covers(at)), wrong, at),
                        shareOfWrong(
                                sessions.stream()
                                        .filter(session -> session.covers(at) || awaitsEviction(history, session, at)),
                                wrong,
                                at)))
                .max()
                .orElse(0);
    }

    /** Returns whether some machine's clock was wrong at some time in this period. */
    static boolean hadWrongClock(History history, double from, double to) {
        return wrongClockPeriods(history, 0).stream().anyMatch(clock -> clock.period.overlaps(from, to));
    }

    private record WrongClock(int machine, Period period) {}

    /** A jump counts for ever, unless the next jump of that process undoes it. */
    private static List<WrongClock> wrongClockPeriods(History history, long millis) {
        List<WrongClock> wrong = new ArrayList<>();
        Map<Instance, Event<Lifecycle.ClockJumped>> last = new LinkedHashMap<>();
        for (Event<Lifecycle.ClockJumped> jump : history.events(Lifecycle.ClockJumped.class)) {
            if (Math.abs(stepMillis(jump)) <= millis) continue;
            Event<Lifecycle.ClockJumped> before = last.remove(jump.instance());
            boolean undoes = before != null && stepMillis(before) == -stepMillis(jump);
            if (before != null) wrong.add(wrongUntil(before, undoes ? jump.at() + CORRECTION_SECONDS : History.NEVER));
            if (!undoes) last.put(jump.instance(), jump);
        }
        for (Event<Lifecycle.ClockJumped> jump : last.values()) wrong.add(wrongUntil(jump, History.NEVER));
        return wrong;
    }

    private static long stepMillis(Event<Lifecycle.ClockJumped> jump) {
        return jump.fact().toMillis() - jump.fact().fromMillis();
    }

    private static WrongClock wrongUntil(Event<Lifecycle.ClockJumped> jump, double until) {
        return new WrongClock(jump.instance().pod().machine(), new Period(jump.at(), until));
    }

    private static boolean awaitsEviction(History history, Tenure session, double at) {
        boolean isLeaving = session.owner.stoppedAt() <= session.to;
        return session.to <= at
                && at < session.owner.endedAt()
                && (isLeaving
                        || at < session.to + EVICTION_SECONDS * history.setup().slowness());
    }

    private static double shareOfWrong(Stream<Tenure> sessions, List<WrongClock> wrong, double at) {
        Set<Integer> machines = wrong.stream()
                .filter(clock -> clock.period.overlaps(at, at))
                .map(WrongClock::machine)
                .collect(Collectors.toSet());
        return sessions.map(session -> session.owner)
                .distinct()
                .mapToInt(member -> machines.contains(member.pod().machine()) ? 1 : 0)
                .average()
                .orElse(0);
    }

    private static void occurrenceStartsOnce(History history, Checks checks) {
        Map<Long, Event<Begins>> started = new HashMap<>();
        for (Event<Begins> run : runs(history, JobWorkload.ONCE)) {
            Event<Begins> before = started.put(run.fact().scheduledMillis(), run);
            checks.require(
                    before == null
                            || Excuse.LOST_JOB_RECORD.applies(checks, mayHaveLostRecord(history, before.at(), run.at()))
                            || Excuse.CLOCK_SET_BACK.applies(
                                    checks, wrongClocks(history, run.at(), MAX_CLOCK_STEP_MILLIS) > 0.5)
                            || Quorums.excusesTwoOwners(history, checks, run.at()),
                    run.at(),
                    "scheduledMillis=" + run.fact().scheduledMillis(),
                    () -> run.instance() + " starts the occurrence of "
                            + Instant.ofEpochMilli(run.fact().scheduledMillis()) + " again");
        }
    }

    private static void scheduleMovesForward(History history, Checks checks) {
        List<Event<Begins>> runs = runs(history, JobWorkload.ONCE);
        for (int i = 1; i < runs.size(); i++) {
            Event<Begins> before = runs.get(i - 1);
            Event<Begins> run = runs.get(i);
            if (!run.instance().wasAwake(before.at(), run.at())) continue; // it may have been starting this run
            checks.require(
                    run.fact().scheduledMillis() > before.fact().scheduledMillis() - MAX_CLOCK_STEP_MILLIS
                            || Excuse.CLOCK_SET_BACK.applies(
                                    checks, wrongClocks(history, run.at(), MAX_CLOCK_STEP_MILLIS) > 0.5)
                            || Quorums.excusesTwoOwners(history, checks, run.at()),
                    run.at(),
                    JobWorkload.ONCE,
                    () -> run.instance() + " starts the occurrence of "
                            + Instant.ofEpochMilli(run.fact().scheduledMillis()) + " after that of "
                            + Instant.ofEpochMilli(before.fact().scheduledMillis()));
        }
    }

    private static void occurrencesRun(History history, Checks checks) {
        List<Tenure> sessions = GroupWorkload.sessions(history);
        List<Event<Begins>> runs = runs(history, JobWorkload.ONCE);
        if (!history.setup().workloads().contains("jobs") || wrongClocks(history, history.now(), 0) >= 0.5) return;
        for (int i = 0; i <= runs.size(); i++) {
            double from = i == 0 ? 0 : runs.get(i - 1).at();
            double to = i == runs.size() ? history.now() : runs.get(i).at();
            double since = to - 3 * JobWorkload.PERIOD;
            if (GroupWorkload.isAvailable(history, sessions, Math.max(since, 0), to))
                checks.require(
                        from >= since
                                || Excuse.DRIFTED_CLOCKS.applies(checks, from >= since - driftedSeconds(history, to)),
                        to,
                        JobWorkload.ONCE,
                        () -> "the job has not run since " + from + " s");
        }
    }

    /** Returns how far drift may have taken the clocks apart. All are wrong then, so a schedule waits after the fast ones led. */
    private static double driftedSeconds(History history, double until) {
        return history.disturbances(0, until, Cause.DRIFT).stream()
                .mapToDouble(drift -> MAX_RATE_DIFFERENCE * (Math.min(drift.to(), until) - drift.from()))
                .sum();
    }

    private static void retriesFinish(History history, Checks checks) {
        List<Event<Begins>> runs = runs(history, JobWorkload.RETRIED);
        Map<List<Object>, Event<Ends>> ends = ends(history, JobWorkload.RETRIED);
        double end = history.now();
        if (wrongClocks(history, end, 0) >= 0.5
                || !GroupWorkload.isAvailable(history, GroupWorkload.sessions(history), end - RETRY_SECONDS, end)
                || hasBacklog(runs, ends, end)) return;
        Set<Long> done = runs.stream()
                .filter(run -> outcome(ends, run) == Outcome.DONE)
                .map(run -> run.fact().scheduledMillis())
                .collect(Collectors.toSet());
        for (Event<Begins> run : runs)
            if (run.at() < end - RETRY_SECONDS)
                checks.require(
                        done.contains(run.fact().scheduledMillis())
                                || Excuse.LOST_JOB_RECORD.applies(checks, mayHaveLostRecord(history, run.at(), end))
                                || runs.stream()
                                        .anyMatch(later -> later.at() >= run.at()
                                                && Quorums.excusesTwoOwners(history, checks, later.at())),
                        run.at(),
                        "scheduledMillis=" + run.fact().scheduledMillis(),
                        () -> "no attempt has finished " + run.fact());
    }

    /**
     * A job has one run at a time, so the retries that a long fault leaves behind wait for each other. Returns whether it has
     * worked for longer in its last two periods than the occurrences of those can take.
     */
    private static boolean hasBacklog(List<Event<Begins>> runs, Map<List<Object>, Event<Ends>> ends, double now) {
        double busySeconds = 0;
        for (Event<Begins> run : runs) {
            Event<Ends> end = ends.get(List.of(run.instance(), run.fact().token()));
            double to = Math.min(end == null ? now : end.at(), run.at() + JobWorkload.RETRIED_LONGEST_RUN);
            busySeconds += Math.max(0, to - Math.max(run.at(), now - 2 * JobWorkload.RETRIED_PERIOD));
        }
        return busySeconds > 2 * JobWorkload.RETRIED_LONGEST_RUN;
    }

    private static void pausedJobStaysPaused(History history, Checks checks) {
        for (Call<JobWorkload.Pause> pause : history.calls(JobWorkload.Pause.class)) {
            if (!pause.succeeded()) continue;
            // A run that is starting goes on, also after its process was frozen.
            List<Event<Begins>> later = runs(history, JobWorkload.PAUSED).stream()
                    .filter(run -> run.at() > pause.endedAt())
                    .skip(1)
                    .toList();
            double at = later.isEmpty() ? history.now() : later.getFirst().at();
            checks.require(
                    later.isEmpty()
                            || Excuse.LOST_JOB_RECORD.applies(checks, mayHaveLostRecord(history, pause.endedAt(), at))
                            || Quorums.excusesTwoOwners(history, checks, at),
                    at,
                    JobWorkload.PAUSED,
                    () -> "the job runs, although " + pause);
        }
    }

    private static void runIsDoneOrReported(History history, Checks checks) {
        List<Event<Begins>> runs = runs(history, JobWorkload.NIGHTLY);
        double end = history.now();
        if (runs.isEmpty()
                || !GroupWorkload.isAvailable(history, GroupWorkload.sessions(history), end - RETRY_SECONDS, end))
            return;
        Event<Begins> last = runs.getLast();
        Outcome outcome = outcome(ends(history, JobWorkload.NIGHTLY), last);
        if (last.at() < end - History.EVENTUALLY)
            checks.require(
                    outcome == Outcome.DONE
                            || Quorums.excusesTwoOwners(history, checks, last.at())
                            || GroupWorkload.sessions(history).stream()
                                    .anyMatch(later -> later.from > last.at()
                                            && Quorums.excusesTwoOwners(history, checks, later.from))
                            || HealthInvariants.isReported(history, Set.of(NodeHealth.Feature.COORDINATION), end)
                            || Excuse.LOST_JOB_RECORD.applies(checks, mayHaveLostRecord(history, last.at(), end)),
                    end,
                    JobWorkload.NIGHTLY,
                    () -> "the last run, on " + last.instance() + ", "
                            + (outcome == Outcome.THREW ? "has thrown" : "was lost or cancelled")
                            + ", and nobody reports that");
    }

    private static void retryGoesElsewhere(History history, Checks checks) {
        List<Tenure> sessions = GroupWorkload.sessions(history);
        Map<List<Object>, Event<Ends>> ends = ends(history, JobWorkload.RETRIED);
        Map<Long, List<Event<Begins>>> attempts = new TreeMap<>();
        for (Event<Begins> run : runs(history, JobWorkload.RETRIED))
            attempts.computeIfAbsent(run.fact().scheduledMillis(), millis -> new ArrayList<>())
                    .add(run);
        for (List<Event<Begins>> runs : attempts.values())
            for (int i = 1; i < runs.size(); i++) {
                Event<Begins> failed = runs.get(i - 1);
                Event<Begins> retry = runs.get(i);
                // Once it has failed on others too, they take turns.
                boolean isFirstFailure =
                        runs.subList(0, i).stream().allMatch(run -> run.instance() == failed.instance());
                if (isFirstFailure
                        && outcome(ends, failed) != Outcome.DONE
                        && GroupWorkload.hasOtherWorker(history, sessions, failed.instance(), failed.at(), retry.at()))
                    checks.require(
                            retry.instance() != failed.instance(),
                            retry.at(),
                            "scheduledMillis=" + failed.fact().scheduledMillis(),
                            () -> "the retry goes to " + failed.instance() + ", on which the job has just failed");
            }
    }

    /** If the occurrence before a run has not begun, the record says what became of it. */
    private static void noOccurrenceVanishes(History history, Checks checks) {
        Map<Long, JobWorkload.Follows> follows = new HashMap<>();
        for (Event<JobWorkload.Follows> event : history.events(JobWorkload.Follows.class))
            follows.put(event.fact().token(), event.fact());
        List<Event<Begins>> runs = runs(history, JobWorkload.ONCE);
        for (int i = 1, latest = 0; i < runs.size(); i++) {
            Event<Begins> before = runs.get(latest); // a process that was frozen begins late
            Event<Begins> run = runs.get(i);
            if (run.fact().scheduledMillis() > before.fact().scheduledMillis()) latest = i;
            long missing = before.fact().scheduledMillis() + 1_000L * JobWorkload.PERIOD;
            JobWorkload.Follows recorded = follows.get(run.fact().token());
            if (!run.instance().wasAwake(run.at(), run.at())) continue;
            checks.require(
                    run.fact().scheduledMillis() <= missing
                            || recorded != null
                                    && recorded.outcome() != JobStatus.Outcome.SUCCEEDED
                                    && recorded.scheduledMillis()
                                            != before.fact().scheduledMillis()
                            || Excuse.LOST_JOB_RECORD.applies(checks, mayHaveLostRecord(history, before.at(), run.at()))
                            || Quorums.excusesTwoOwners(history, checks, run.at()),
                    run.at(),
                    JobWorkload.ONCE,
                    () -> "the occurrence of " + Instant.ofEpochMilli(missing) + " has neither begun nor an outcome");
        }
    }

    private static void hungRunEndsOrIsReported(History history, Checks checks) {
        Map<String, List<Tenure>> runs = Tenure.byResource(history, JobWorkload.PREFIX);
        for (Tenure run : runs.getOrDefault(JobWorkload.RETRIED, List.of()))
            requireEnd(history, checks, run, run.from + 1.1 * JobWorkload.TIMEOUT, "its timeout");
        for (Call<JobWorkload.Cancel> cancel : history.calls(JobWorkload.Cancel.class))
            for (Tenure run : runs.getOrDefault(JobWorkload.NIGHTLY, List.of()))
                if (cancel.succeeded()
                        && run.from < cancel.invokedAt() // the next run may begin at the same instant
                        && run.covers(cancel.invokedAt())
                        && !Quorums.excusesTwoOwners(history, checks, cancel.endedAt()))
                    requireEnd(history, checks, run, cancel.endedAt(), "its cancellation");
        for (Tenure run : runs.getOrDefault(JobWorkload.ONCE, List.of())) {
            double at = run.from + HUNG_SECONDS;
            if (at + REACTION_SECONDS < Math.min(run.to, history.now()) && run.owner.wasAwake(run.from, at))
                checks.require(
                        HealthInvariants.isReported(history, Set.of(NodeHealth.Feature.COORDINATION), at),
                        at,
                        run.resource,
                        () -> "the run on " + run.owner + " hangs, and nobody reports that");
        }
    }

    private static void requireEnd(History history, Checks checks, Tenure run, double since, String cause) {
        double at = since + REACTION_SECONDS;
        if (at < history.now() && run.owner.wasAwake(run.from, at))
            checks.require(run.to <= at, at, run.resource, () -> "the run on " + run.owner + " goes on after " + cause);
    }

    private static void unreadyMemberTakesNoWork(History history, Checks checks) {
        List<Tenure> sessions = GroupWorkload.sessions(history);
        List<Event<GroupWorkload.Ready>> changes = history.events(GroupWorkload.Ready.class);
        List<Tenure> terms =
                Tenure.byResource(history, GroupWorkload.LEADER).getOrDefault(GroupWorkload.LEADER, List.of());
        for (Event<GroupWorkload.Ready> change : changes) {
            Instance member = change.instance();
            double from = change.at() + REACTION_SECONDS;
            double to = changes.stream()
                    .filter(next -> next.instance() == member && next.at() > change.at())
                    .mapToDouble(Event::at)
                    .findFirst()
                    .orElse(history.now());
            if (change.fact().isReady()
                    || from >= to
                    || !GroupWorkload.hasOtherWorker(history, sessions, member, change.at(), to)) continue;
            checks.require(
                    history.events(Begins.class).stream()
                                    .noneMatch(run -> run.instance() == member && run.at() > from && run.at() < to)
                            && terms.stream()
                                    .noneMatch(term -> term.owner == member && term.from < to && term.to > from),
                    from,
                    member.toString(),
                    () -> member + " is not ready, and starts a run or leads while another could");
        }
    }

    /** Returns whether the last run of the job that is triggered may not have succeeded. */
    static boolean mayHaveFailed(History history, Checks checks) {
        List<Event<Begins>> runs = runs(history, JobWorkload.NIGHTLY);
        double since = runs.isEmpty() ? 0 : runs.getLast().at();
        return !runs.isEmpty() && outcome(ends(history, JobWorkload.NIGHTLY), runs.getLast()) != Outcome.DONE
                || history.disturbances(since, history.now()).stream().anyMatch(fault -> fault.cause() != Cause.START)
                // A holder of its lock in a second ring takes the run for lost.
                || GroupWorkload.hadTwoLeaders(history, since, history.now())
                        && Quorums.excusesTwoOwners(history, checks, since);
    }
}
