package dev.grapevine.testkit.guarantees;

import dev.grapevine.coordination.Coordination;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Workload;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** Opens the group of the locks, jobs and rate limits. Each member stands for election, and holds a lock of its own. */
final class GroupWorkload implements Workload {
    private static final String GROUP = "shop";
    private static final Set<Disturbance.Cause> OF_APPLICATION = EnumSet.of(
            Disturbance.Cause.SLOW_LISTENERS,
            Disturbance.Cause.HANGING_CODE,
            Disturbance.Cause.THROWING_CODE,
            Disturbance.Cause.ABANDONED_FUTURES,
            Disturbance.Cause.UNREADY);

    static final String RING = "grapevine/group/" + GROUP;
    static final String LEADER = LockWorkload.PREFIX + "leader";

    /** The lock of each process, which it holds for as long as its lease in the group lasts. */
    static final String SESSION = "session/";

    /** The application has told its group this. */
    record Ready(boolean isReady) {}

    private final Set<Instance> unready = ConcurrentHashMap.newKeySet();
    private final Claims claims = new Claims();
    private final RingWatch watch = new RingWatch();

    static boolean isNeeded(Setup setup) {
        return Stream.of("locks", "jobs", "rate-limits").anyMatch(setup.workloads()::contains);
    }

    static Coordination group(Instance instance) {
        return Coordination.open(instance.node(), GROUP, instance.pod().ringOptions());
    }

    @Override
    public void start(Instance instance) {
        if (!instance.pod().isParticipant()) return;
        for (String lock : List.of(LEADER, SESSION + instance.id()))
            group(instance).lock(lock).onElected(term -> {
                Claims.Claim claim = claims.add(instance, lock, term);
                term.onLost(() -> claims.remove(claim));
            });
    }

    @Override
    public void step(Instance instance) {}

    @Override
    public void sample(Instance instance) {
        if (!instance.pod().isParticipant()) return;
        claims.sample(instance);
        if (!instance.isAwake()) return;
        watch.sample(instance, instance.node().ring(RING, instance.pod().ringOptions()));
        boolean isReady = instance.remaining(Disturbance.Cause.UNREADY) == 0;
        if (isReady ? unready.remove(instance) : unready.add(instance)) {
            instance.record(new Ready(isReady));
            group(instance).setReady(isReady);
        }
    }

    @Override
    public boolean isRecovering(Instance instance) {
        return watch.isStopped(instance);
    }

    /** Returns the periods in which each process had a lease in the group. */
    static List<Tenure> sessions(History history) {
        return Tenure.byResource(history, SESSION).values().stream()
                .flatMap(List::stream)
                .toList();
    }

    /** Returns whether the group had two leaders at some time of a period, which shows that two rings ran. */
    static boolean hadTwoLeaders(History history, double from, double to) {
        List<Tenure> terms = Tenure.byResource(history, LEADER).getOrDefault(LEADER, List.of());
        return terms.stream()
                .anyMatch(first -> terms.stream()
                        .anyMatch(second -> first.owner != second.owner
                                && second.from <= to
                                && first.from <= second.from
                                && Math.min(first.to, second.to) > Math.max(second.from, from)));
    }

    /** Returns whether a process could have taken work for a whole period, in which only applications had faults. */
    static boolean hasOtherWorker(History history, List<Tenure> sessions, Instance self, double from, double to) {
        double since = history.lastHealthy(from);
        return since > 0
                && history.disturbances(since, to).stream().allMatch(fault -> OF_APPLICATION.contains(fault.cause()))
                && sessions.stream()
                        .anyMatch(session -> session.owner != self
                                && session.from <= since
                                && session.to >= to
                                && history.disturbances(since, to, Disturbance.Cause.UNREADY).stream()
                                        .noneMatch(fault -> fault.hits(session.owner)));
    }

    /** Returns whether the cluster was healthy for a period, and every participant had its lease all the while. */
    static boolean isAvailable(History history, List<Tenure> sessions, double from, double to) {
        if (!history.isHealthy(from, to)) return false;
        long leased = sessions.stream()
                .filter(session -> session.from <= from && session.to >= to)
                .count();
        return leased > 0 && leased == Quorums.participants(history, to).size();
    }
}
