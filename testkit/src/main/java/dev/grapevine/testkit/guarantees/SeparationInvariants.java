package dev.grapevine.testkit.guarantees;

import dev.grapevine.NodeHealth;
import dev.grapevine.core.Limit;
import dev.grapevine.state.StateSettings;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Lifecycle;
import dev.grapevine.testkit.history.Pod;
import dev.grapevine.testkit.history.Setup.Option;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** When state may be set aside. The other invariants excuse what that loses, so this one must not. */
final class SeparationInvariants {
    static final List<Invariant> ALL =
            List.of(new Invariant("short-separations-merge", SeparationInvariants::shortSeparationsMerge));

    /** Health reports a lag of 5 s, and is sampled twice a second. */
    private static final double LAG_REPORTED_SECONDS = 5.5;

    private static final double MIN_SEPARATION = StateSettings.MIN_SEPARATION_NANOS / 1e9;

    private SeparationInvariants() {}

    static boolean mayLackMemory(History history) {
        return history.setup().limits().containsKey(Limit.HISTORY_KIBIBYTES);
    }

    /** Judges the first report, since one stays on a disk until an operator has dealt with it. */
    private static void shortSeparationsMerge(History history, Checks checks) {
        Event<MemberWorkload.Alarms> first = ColdStarts.firstSetAside(history);
        double at = first == null ? history.now() : first.at();
        double apart = apartSince(history, at);
        // A member that only lags keeps its state, however long that lasts.
        double since = apart < at ? laggingSince(history, apart) : apart;
        double window = mayLackMemory(history) || history.had(0, at, Cause.CLOCK, Cause.DRIFT)
                ? MIN_SEPARATION
                : history.setup().maxSeparation();
        checks.require(
                first == null
                        || at - since >= ColdStarts.CLOCK_RATE * window
                        || ColdStarts.affected(history, since, at)
                        || wasFoundedAnew(history, since, at)
                        || hasOverflowed(history, first)
                        || Excuse.MISDATED_WRITES.applies(
                                checks,
                                hasMisdatedDisk(history, first.instance(), at - since)
                                        || seemsSuspended(history, first.instance(), at - since))
                        || Excuse.FIRST_WRITE.applies(checks, hadNoIdYet(history, since)),
                at,
                "Alarms",
                () -> "a member sets its state aside after " + Math.round(at - since) + " s apart at most");
    }

    /** The id comes with the first data, and a member that has not noticed a partition yet draws it for all. */
    private static boolean hadNoIdYet(History history, double partedAt) {
        return partedAt < History.SETTLING
                || history.events(MemberWorkload.FirstData.class).stream()
                        .limit(1)
                        .anyMatch(data -> Math.abs(data.at() - partedAt) < History.SETTLING);
    }

    /** Only the wall clock tells the age of what a process has written that never joined. */
    private static boolean hasMisdatedDisk(History history, Instance member, double apartSeconds) {
        return history.instances().subList(0, member.id()).stream()
                .anyMatch(earlier -> !earlier.isReady()
                        && earlier.pod().disk() != Pod.NO_DISK
                        && earlier.pod().disk() == member.pod().disk()
                        && hadWrongClock(history, earlier, apartSeconds));
    }

    /** A newcomer whose clock was behind, and then steps ahead, cannot tell that from having been suspended since that time. */
    private static boolean seemsSuspended(History history, Instance member, double apartSeconds) {
        return startedBehind(history, member, apartSeconds)
                && history.events(Lifecycle.ClockJumped.class).stream()
                        .filter(jump -> jump.instance() == member && jump.at() <= member.readyAt())
                        .map(Event::fact)
                        .anyMatch(jump -> (jump.toMillis() - jump.fromMillis()) / 1e3
                                >= history.setup().maxSeparation());
    }

    private static boolean hadWrongClock(History history, Instance process, double apartSeconds) {
        return startedBehind(history, process, apartSeconds)
                || history.events(Lifecycle.ClockJumped.class).stream().anyMatch(jump -> jump.instance() == process);
    }

    private static boolean startedBehind(History history, Instance process, double apartSeconds) {
        double behindSeconds = process.startedAt()
                - (process.startedAtMillis() - history.instances().getFirst().startedAtMillis()) / 1e3;
        double window =
                mayLackMemory(history) ? MIN_SEPARATION : history.setup().maxSeparation();
        return behindSeconds + apartSeconds >= ColdStarts.CLOCK_RATE * window;
    }

    /** A member that has no memory for the state falls behind like one that is cut off. */
    private static boolean hasOverflowed(History history, Event<?> report) {
        return history.events(MemberWorkload.Alarms.class).stream()
                .anyMatch(alarms -> alarms.instance() == report.instance()
                        && alarms.at() <= report.at()
                        && alarms.fact().kinds().contains(NodeHealth.Kind.STATE_OVERFLOW));
    }

    /** Returns whether a process started without data while none ran that was ready. It need not get ready to write. */
    private static boolean wasFoundedAnew(History history, double from, double to) {
        List<Instance> all = history.instances();
        return all.stream()
                .filter(started -> started.startedAt() > from && started.startedAt() <= to)
                .anyMatch(started -> all.subList(0, started.id()).stream()
                        .noneMatch(earlier -> earlier.readyAt() < started.startedAt()
                                        && earlier.stoppedAt() > started.startedAt()
                                || started.pod().disk() != Pod.NO_DISK
                                        && earlier.pod().disk() == started.pod().disk()));
    }

    /** A disk has been apart since the cluster was last healthy with it. */
    private static double apartSince(History history, double at) {
        double since = history.lastHealthy(at);
        for (Instance started : history.instances().reversed()) {
            if (started.startedAt() < since
                    || started.startedAt() > at
                    || started.pod().disk() == Pod.NO_DISK) continue;
            for (Instance earlier : history.instances().subList(0, started.id()).reversed())
                if (earlier.pod().disk() == started.pod().disk()) {
                    since = Math.min(since, history.lastHealthy(earlier.stoppedAt()));
                    break;
                }
        }
        return since;
    }

    /** Under a bandwidth limit a member falls behind in a healthy cluster too. Returns when the lag began that was reported at a time. */
    private static double laggingSince(History history, double at) {
        if (!history.setup().has(Option.SLOW_REPLICATION)) return at;
        Map<Instance, Double> lagging = new HashMap<>();
        for (Event<MemberWorkload.Alarms> alarms : history.events(MemberWorkload.Alarms.class)) {
            if (alarms.at() > at + LAG_REPORTED_SECONDS) break;
            if (!alarms.fact().kinds().contains(NodeHealth.Kind.STATE_LAGGING)) lagging.remove(alarms.instance());
            else if (alarms.instance().endedAt() >= at)
                lagging.putIfAbsent(alarms.instance(), alarms.at() - LAG_REPORTED_SECONDS);
        }
        return lagging.values().stream().reduce(at, Math::min);
    }
}
