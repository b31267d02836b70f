package dev.grapevine.testkit.faults;

import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.Instance;
import java.util.List;

/** Processes that crash, stop, restart or freeze, and application code that misbehaves. */
final class ProcessFaults {
    /** Longer than anybody should wait before an alarm. */
    private static final double LONG_HANG_SECONDS = 200;

    private ProcessFaults() {}

    static void replace(Injection fault, boolean isGraceful) {
        fault.victim().ifPresent(victim -> replace(fault, victim, isGraceful));
    }

    /** Ends a process, and starts one with a new name after the step's duration. */
    static void replace(Injection fault, Instance victim, boolean isGraceful) {
        if (!end(fault, victim, isGraceful)) return;
        fault.cluster.sleep(fault.seconds);
        fault.cluster.replace(victim, fault.random);
    }

    /** Returns false if another step is about to end the process. */
    static boolean end(Injection fault, Instance victim, boolean isGraceful) {
        if (!fault.cluster.claim(victim)) return false;
        endClaimed(fault, victim, isGraceful);
        return true;
    }

    private static void endClaimed(Injection fault, Instance victim, boolean isGraceful) {
        fault.cluster.lastCalls(victim, fault.random);
        if (isGraceful) fault.cluster.stop(victim);
        else fault.cluster.kill(victim, fault.oneIn(3));
    }

    static void restart(Injection fault) {
        fault.victim().ifPresent(victim -> restart(fault, victim, fault.oneIn(4), !fault.oneIn(3)));
    }

    /** Ends a process, and starts it again in place after the step's duration. Returns what runs there in the end. */
    static Instance restart(Injection fault, Instance victim, boolean isGraceful, boolean keepsDisk) {
        if (!fault.cluster.claim(victim)) return victim;
        fault.cluster.reserve(victim);
        endClaimed(fault, victim, isGraceful);
        fault.cluster.sleep(fault.seconds);
        return fault.cluster.restart(victim, keepsDisk);
    }

    /** Kills a process without its last calls, and replaces it after the step's duration. */
    static void replaceAtOnce(Injection fault, Instance victim) {
        fault.cluster.claim(victim);
        fault.cluster.kill(victim, fault.oneIn(3));
        fault.cluster.sleep(fault.seconds);
        fault.cluster.replace(victim, fault.random);
    }

    /** Restarts a member again and again, while the only witness of its first writes may be cut off. */
    static void crashLoop(Injection fault) {
        fault.victim().ifPresent(victim -> {
            Instance witness = fault.pick(fault.cluster.available());
            int restarts = fault.random.nextInt(2, 7);
            boolean hidesWitness = witness != victim && fault.random.nextBoolean();
            if (hidesWitness) {
                NetworkFaults.isolate(fault.lasting(1.5), List.of(victim, witness));
                fault.cluster.sleep(1);
                NetworkFaults.isolate(fault.lasting(3.0 * restarts), List.of(witness));
            }
            Instance current = victim;
            for (int i = 0; i < restarts; i++) {
                current = restart(fault.lasting(0.01), current, fault.oneIn(4), !fault.oneIn(3));
                fault.cluster.sleep(fault.between(0.1, 8));
            }
        });
    }

    /**
     * Ends a majority or all of the members within a few seconds, as a poisoned request does. Some may stop gracefully, return
     * under another name, or end again before the cluster has recovered.
     */
    static void crashSeveral(Injection fault) {
        List<Instance> candidates = fault.cluster.available();
        List<Instance> side = fault.aim(candidates);
        int count = fault.oneIn(3) ? candidates.size() : candidates.size() / 2 + 1;
        double spread = fault.between(0.01, 5);
        boolean isMixed = !fault.oneIn(4);
        boolean keepsNames = !fault.oneIn(3);
        fault.cluster.inParallel(
                side.size() > 1 && side.size() < candidates.size() ? side : fault.take(candidates, count), victim -> {
                    fault.cluster.sleep(fault.random.nextDouble(spread));
                    Injection own = fault.lasting(fault.seconds + fault.random.nextDouble(spread));
                    boolean isGraceful = isMixed && fault.oneIn(3);
                    if (isMixed ? fault.oneIn(3) : !keepsNames) {
                        replace(own, victim, isGraceful);
                        return;
                    }
                    Instance next = restart(own, victim, isGraceful, true);
                    for (int left = isMixed && next != victim ? fault.random.nextInt(3) : 0; left > 0; left--) {
                        fault.cluster.sleep(fault.between(0.05, 3));
                        next = restart(fault.lasting(fault.between(0.1, 5)), next, fault.random.nextBoolean(), true);
                    }
                });
    }

    static void pause(Injection fault) {
        List<Instance> candidates = fault.cluster.available();
        for (Instance victim : fault.oneIn(6) ? candidates : fault.take(fault.aim(candidates), 1))
            freeze(fault, victim, false);
    }

    /** Stops the monotonic clock of a machine too. */
    static void suspend(Injection fault) {
        fault.victim().ifPresent(chosen -> {
            for (Instance victim : fault.cluster.available())
                if (victim.pod().machine() == chosen.pod().machine()) freeze(fault, victim, true);
        });
    }

    static void freeze(Injection fault, Instance victim, boolean stopsClock) {
        fault.cluster.freeze(victim, stopsClock, fault.seconds);
        fault.cluster.platform.expireRows(Topology.hosts(List.of(victim)), fault.seconds);
    }

    static void pauseRepeatedly(Injection fault) {
        fault.victim().ifPresent(victim -> {
            double longest = fault.between(1, 10);
            for (int left = fault.random.nextInt(2, 9); left > 0; left--) {
                double seconds = fault.random.nextDouble(longest / 2, longest);
                fault.cluster.freeze(victim, false, seconds);
                fault.cluster.sleep(seconds + fault.random.nextDouble(0.1, longest));
            }
        });
    }

    static void hang(Injection fault) {
        misbehave(
                fault.oneIn(3) ? fault.lasting(fault.seconds + LONG_HANG_SECONDS) : fault,
                Disturbance.Cause.HANGING_CODE,
                "handlers, jobs and lock holders hang");
    }

    /** The workloads ask whether their process is affected. */
    static void misbehave(Injection fault, Disturbance.Cause cause, String description) {
        fault.victim()
                .ifPresent(victim -> fault.cluster.begin(
                        cause, Topology.hosts(List.of(victim)), "on " + victim + ", " + description, fault.seconds));
    }
}
