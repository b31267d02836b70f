package dev.grapevine.testkit.faults;

import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Pod;
import dev.grapevine.testkit.history.Setup.Option;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** What happens to a service on Kubernetes: autoscaling, drained and lost machines, zone outages and full stops. */
final class PlatformFaults {
    /** Longer than a member that has left stays listed. */
    private PlatformFaults() {}

    /** Adds some members at once. Volumes may be old. The first may be cut off from its start, or during its sync. */
    static void scaleOut(Injection fault) {
        Cluster cluster = fault.cluster;
        int room = Math.min(Plan.MAX_MEMBERS, 2 * cluster.setup.members() + 2)
                - cluster.history.running().size();
        if (room <= 0) return;
        int count = fault.random.nextBoolean() ? 1 : fault.random.nextInt(1, Math.min(room, 6) + 1);
        Instance first = addOne(fault);
        switch (fault.random.nextInt(4)) {
            case 0 -> NetworkFaults.isolate(fault, List.of(first));
            case 1 ->
                cluster.inBackground(() -> {
                    cluster.sleep(fault.random.nextDouble(1.5));
                    NetworkFaults.isolate(fault, List.of(first));
                });
            default -> {}
        }
        for (int i = 1; i < count; i++) {
            cluster.sleep(fault.random.nextDouble(0.15));
            addOne(fault);
        }
    }

    private static Instance addOne(Injection fault) {
        Cluster cluster = fault.cluster;
        boolean hasOldVolume =
                !cluster.retired.isEmpty() && cluster.retired.getFirst().disk() != Pod.NO_DISK;
        return cluster.add(
                hasOldVolume ? cluster.retired.removeFirst() : cluster.newIdentity(true),
                cluster.revision,
                fault.random);
    }

    /** Removes up to all members but one. Half of the time, as many return after the step's duration. */
    static void scaleIn(Injection fault) {
        Cluster cluster = fault.cluster;
        List<Instance> spare = new ArrayList<>(cluster.available());
        if (spare.stream().noneMatch(instance -> instance.pod().isParticipant())) return;
        spare.remove(fault.pick(spare.stream()
                .filter(instance -> instance.pod().isParticipant())
                .toList()));
        List<Instance> victims = fault.oneIn(3) ? spare : fault.someOf(spare);
        victims.forEach(cluster::claim);
        cluster.inParallel(victims, victim -> {
            cluster.lastCalls(victim, fault.random);
            cluster.stop(victim);
            cluster.retired.add(Cluster.Identity.of(victim));
        });
        if (fault.random.nextBoolean()) return;
        cluster.sleep(fault.seconds);
        for (int i = 0; i < victims.size(); i++) addOne(fault);
    }

    /** Stops all pods of a machine at once, while their successors start. */
    static void drain(Injection fault) {
        fault.victim()
                .ifPresent(chosen ->
                        fault.cluster.inParallel(on(fault, fault.cluster.topology.machineOf(chosen)), victim -> {
                            if (!fault.cluster.claim(victim)) return;
                            fault.cluster.inBackground(() -> {
                                fault.cluster.sleep(fault.between(0.01, 5));
                                fault.cluster.replace(victim, fault.random);
                            });
                            fault.cluster.lastCalls(victim, fault.random);
                            fault.cluster.stop(victim);
                        }));
    }

    static void loseMachine(Injection fault) {
        fault.victim().ifPresent(chosen -> powerOff(fault, on(fault, fault.cluster.topology.machineOf(chosen))));
    }

    static void loseZone(Injection fault) {
        fault.victim().ifPresent(chosen -> {
            BitSet zone = fault.cluster.topology.zoneOf(chosen);
            if (fault.random.nextBoolean()) powerOff(fault, on(fault, zone));
            else NetworkFaults.partition(fault, zone, "the zone of " + on(fault, zone));
        });
    }

    /** The pods stay listed. They return with the power, or others take their places meanwhile. */
    private static void powerOff(Injection fault, List<Instance> victims) {
        Cluster cluster = fault.cluster;
        boolean returns = fault.random.nextBoolean();
        victims.forEach(cluster::claim);
        victims.forEach(cluster::reserve);
        victims.forEach(victim -> cluster.kill(victim, true));
        if (cluster.setup.hasSeedProvider())
            cluster.begin(Cause.STUCK_PODS, Topology.hosts(victims), victims + " stay listed", fault.seconds);
        double replacedAfter = returns ? fault.seconds : fault.random.nextDouble() * Math.min(fault.seconds, 60);
        cluster.sleep(replacedAfter);
        for (Instance victim : victims)
            if (returns) cluster.restart(victim, true);
            else cluster.replace(victim, fault.random);
        cluster.sleep(fault.seconds - replacedAfter);
        if (!returns) victims.forEach(cluster::release);
    }

    /** Stops every member at once, gracefully or not, and starts as many after the step's duration. */
    static void stopAll(Injection fault) {
        boolean isGraceful = fault.random.nextBoolean();
        boolean keepsNames = !fault.oneIn(3);
        double spread = fault.between(0.001, 10);
        List<Instance> half =
                fault.take(fault.cluster.unclaimed(), fault.cluster.unclaimed().size() / 2);
        if (!half.isEmpty() && fault.oneIn(3)) // the network comes back after the machines
        fault.cluster.inBackground(() -> {
            fault.cluster.sleep(fault.seconds);
            NetworkFaults.isolate(fault.lasting(fault.random.nextDouble(5, 25)), half);
        });
        fault.cluster.inParallel(fault.cluster.unclaimed(), victim -> {
            Injection own = fault.lasting(fault.seconds + fault.random.nextDouble(spread));
            if (keepsNames) ProcessFaults.restart(own, victim, isGraceful, true);
            else ProcessFaults.replace(own, victim, isGraceful);
        });
    }

    /** Installs the service anew, and overlooks one old volume, which returns after the step's duration. */
    static void reinstall(Injection fault) {
        boolean hasLongHistory = fault.cluster.setup.has(Option.SHORT_SEPARATION);
        if (hasLongHistory) age(fault, 30);
        List<Instance> old = fault.cluster.available();
        if (old.isEmpty()) return;
        old.forEach(fault.cluster::claim);
        fault.cluster.inParallel(old, fault.cluster::stop);
        for (Instance instance : old) fault.cluster.replace(instance, fault.random);
        if (!fault.oneIn(4))
            fault.cluster.await(
                    () -> fault.cluster.history.running().stream().allMatch(Instance::isReady),
                    2 * fault.cluster.setup.coldStartTimeout());
        if (hasLongHistory) age(fault, 0);
        fault.cluster.sleep(fault.seconds);
        fault.cluster.add(Cluster.Identity.of(fault.pick(old)), fault.cluster.revision, fault.random);
    }

    /** Replaces all pods, one of them again and again for so many seconds, and waits until the others have forgotten them. */
    private static void age(Injection fault, double seconds) {
        Rollouts.roll(fault);
        if (seconds > 0) Rollouts.churn(fault.lasting(seconds));
        fault.cluster.sleep(2 * fault.cluster.setup.maxSeparation());
    }

    private static List<Instance> on(Injection fault, BitSet hosts) {
        return fault.cluster.unclaimed().stream()
                .filter(instance -> hosts.get(instance.pod().host()))
                .toList();
    }
}
