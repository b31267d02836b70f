package dev.grapevine.testkit.faults;

import dev.grapevine.RingOptions;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup.Option;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Pods that are replaced on purpose, as the controllers of Deployments and StatefulSets do it. */
final class Rollouts {
    /** After so long, a rollout goes on although its new pod is not ready. */
    private static final double PROGRESS_DEADLINE = 120;

    private static final int MAX_CHURN = 20;

    private Rollouts() {}

    /** Replaces every member, unless a rollout is under way. */
    static void roll(Injection fault) {
        if (fault.cluster.isRollingOut) return;
        fault.cluster.isRollingOut = true;
        replaceAll(fault, fault.cluster.unclaimed());
        fault.cluster.isRollingOut = false;
    }

    static void changeSettings(Injection fault) {
        Revision old = fault.cluster.revision;
        RingOptions options = switch (fault.random.nextInt(3)) {
            case 0 -> old.ringOptions().withLeaseTime(Duration.ofSeconds(fault.pick(List.of(2, 3, 5))));
            case 1 ->
                old.resized(Math.max(1, old.ringOptions().expectedMembers().orElse(3) + fault.pick(List.of(-1, 1, 2))));
            default -> old.ringOptions();
        };
        change(fault, old.next(options, false), "a rollout changes the application's settings, to " + options);
    }

    static void addArbiter(Injection fault) {
        Revision old = fault.cluster.revision;
        if (!old.hasArbiter()) change(fault, old.next(old.ringOptions(), true), "a rollout adds the arbiter");
    }

    private static void change(Injection fault, Revision next, String description) {
        Cluster cluster = fault.cluster;
        if (cluster.isRollingOut) return;
        cluster.isRollingOut = true;
        cluster.revision = next;
        Disturbance rollout = cluster.begin(Cause.ROLLOUT, Topology.all(), description, History.NEVER);
        cluster.cutsOffNextStart = fault.random.nextBoolean() ? fault.lasting(fault.seconds + 30) : null;
        Predicate<Instance> isOld = instance -> instance.pod().revision() < next.number();
        replaceAll(fault, cluster.unclaimed().stream().filter(isOld).toList());
        cluster.await(
                () -> cluster.history.running().stream().noneMatch(isOld), History.NEVER); // those that other steps end
        cluster.end(rollout);
        cluster.isRollingOut = false;
    }

    /** A StatefulSet restarts one pod at a time. A Deployment starts some new pods, and stops old ones when these are ready. */
    private static void replaceAll(Injection fault, List<Instance> old) {
        Cluster cluster = fault.cluster;
        boolean isInPlace = fault.oneIn(cluster.setup.has(Option.DISKS) ? 2 : 4);
        int surge = isInPlace || fault.random.nextBoolean() ? 1 : fault.random.nextInt(1, 7);
        double minReadySeconds =
                fault.oneIn(3) ? 0 : fault.random.nextDouble(Math.min(12, 40.0 / Math.max(1, old.size())));
        for (int first = 0; first < old.size(); first += surge) {
            cluster.inParallel(
                    old.subList(first, Math.min(first + surge, old.size())),
                    instance -> replace(fault, instance, isInPlace, minReadySeconds));
        }
    }

    static Instance replace(Injection fault, Instance old, boolean isInPlace) {
        return replace(fault, old, isInPlace, 0);
    }

    /** @param minReadySeconds how long the new pod must have been ready before the next old one stops */
    private static Instance replace(Injection fault, Instance old, boolean isInPlace, double minReadySeconds) {
        Cluster cluster = fault.cluster;
        if (isInPlace)
            return awaitReady(
                    cluster,
                    ProcessFaults.restart(fault.lasting(fault.between(0.01, 3)), old, true, true),
                    minReadySeconds);
        if (!cluster.claim(old)) return old;
        Instance fresh = awaitReady(cluster, cluster.replace(old, fault.random), minReadySeconds);
        cluster.lastCalls(old, fault.random);
        cluster.stop(old);
        return fresh;
    }

    private static Instance awaitReady(Cluster cluster, Instance fresh, double minReadySeconds) {
        cluster.await(() -> fresh.isReady() || !fresh.isRunning(), PROGRESS_DEADLINE);
        cluster.sleep(minReadySeconds);
        return fresh;
    }

    /** Replaces one pod again and again, so that many processes start and end while other faults last. */
    static void churn(Injection fault) {
        fault.victim().ifPresent(victim -> churn(fault, victim));
    }

    /** Restarts or replaces pods on one side of a partition, or on both, for as long as it lasts. */
    static void churnInPartition(Injection fault) {
        List<Instance> side = fault.someOf(fault.cluster.available());
        List<Instance> others = new ArrayList<>(fault.cluster.available());
        others.removeAll(side);
        NetworkFaults.partition(fault, side);
        fault.cluster.sleep(fault.random.nextDouble(Math.min(8, 0.3 * fault.seconds)));
        List<Instance> victims = new ArrayList<>(fault.take(others, fault.oneIn(6) ? 0 : 1));
        if (victims.isEmpty() || fault.oneIn(4)) victims.addAll(fault.take(side, 1));
        victims.retainAll(fault.cluster.available());
        fault.cluster.inParallel(victims, victim -> churn(fault.lasting(0.8 * fault.seconds), victim));
    }

    private static void churn(Injection fault, Instance victim) {
        double pause = Math.max(fault.between(0.5, 4), fault.seconds / MAX_CHURN);
        boolean isInPlace = fault.random.nextBoolean();
        double end = fault.cluster.history.now() + Math.max(10, fault.seconds);
        for (Instance current = victim; fault.cluster.history.now() < end; fault.cluster.sleep(pause))
            current = replace(fault, current, isInPlace);
    }

    static void rollOutDefect(Injection fault) {
        List<Revision.Defect> defects = new ArrayList<>(
                List.of(Revision.Defect.WRONG_KEY, Revision.Defect.BLOCKED_PORT, Revision.Defect.WRONG_RING_SIZE));
        if (fault.cluster.revision.hasArbiter()) defects.add(Revision.Defect.OTHER_ARBITER);
        tryDefect(fault, fault.pick(defects));
    }

    /** Starts one pod with a defect, and rolls it back after the step's duration. */
    static void tryDefect(Injection fault, Revision.Defect defect) {
        Cluster cluster = fault.cluster;
        Instance bad = cluster.add(cluster.newIdentity(true), cluster.revision.with(defect), fault.random);
        cluster.claim(bad);
        if (defect == Revision.Defect.OTHER_ARBITER) // which does no harm until then
        cluster.after(fault.random.nextDouble(5), () -> NetworkFaults.isolate(fault, List.of(bad)));
        Cause cause = switch (defect) {
            case WRONG_KEY -> Cause.CREDENTIALS;
            case BLOCKED_PORT -> Cause.PARTITION;
            default -> Cause.MISCONFIGURATION;
        };
        Disturbance rollout = cluster.begin(cause, bad, "has the defect " + Plan.label(defect), History.NEVER);
        cluster.sleep(fault.seconds);
        cluster.stop(bad);
        cluster.end(rollout);
    }
}
