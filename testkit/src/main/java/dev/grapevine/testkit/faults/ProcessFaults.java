package dev.grapevine.testkit.faults;

import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.Instance;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** Processes that crash, stop, restart or freeze, and application code that misbehaves. */
final class ProcessFaults {
    private static final double MAX_WAIT_SECONDS = 15;
    private static final double LATELY_SECONDS = 3;
    private static final Pattern NUMBERS_AND_LISTS = Pattern.compile("=\\[.*|\\d+");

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

    /**
     * Kills a process just as it has done something that it had not done lately, such as becoming ready or getting a lease.
     * The windows after such moments are too short for a random time to hit.
     */
    static void crashOnEvent(Injection fault) {
        Cluster cluster = fault.cluster;
        Set<List<Object>> seen = new HashSet<>();
        double start = cluster.history.now();
        double armedAt = start + (fault.oneIn(4) ? 0 : fault.random.nextDouble(4));
        int next = cluster.history.events().size();
        while (next > 0 && cluster.history.events().get(next - 1).at() > start - LATELY_SECONDS) next--;
        for (double left; (left = start + MAX_WAIT_SECONDS - cluster.history.now()) > 0.001; ) {
            List<Event<?>> events = cluster.history.events();
            int read = next;
            cluster.await(() -> events.size() > read, left);
            List<Instance> candidates = new ArrayList<>();
            for (; next < events.size(); next++) {
                Event<?> event = events.get(next);
                if (seen.add(List.of(event.instance(), shape(event.fact()))) && event.at() > armedAt)
                    candidates.add(event.instance());
            }
            candidates.retainAll(cluster.available());
            if (candidates.isEmpty() || fault.oneIn(4)) continue;
            Instance victim = fault.pick(candidates);
            cluster.claim(victim);
            cluster.kill(victim, fault.oneIn(3));
            cluster.sleep(fault.seconds);
            cluster.replace(victim, fault.random);
            return;
        }
    }

    /** Returns what facts of one sort have in common: their text without numbers. */
    private static String shape(Object fact) {
        return fact.getClass().getEnclosingClass() == Call.class
                ? fact.getClass().getName()
                : NUMBERS_AND_LISTS.matcher(fact.toString()).replaceAll("");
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

    private static void freeze(Injection fault, Instance victim, boolean stopsClock) {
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

    /** The workloads ask whether their process is affected. */
    static void misbehave(Injection fault, Disturbance.Cause cause, String description) {
        fault.victim()
                .ifPresent(victim -> fault.cluster.begin(
                        cause, Topology.hosts(List.of(victim)), "on " + victim + ", " + description, fault.seconds));
    }
}
