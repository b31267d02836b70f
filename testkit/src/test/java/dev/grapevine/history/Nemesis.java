package dev.grapevine.history;

import dev.grapevine.history.History.Note;
import dev.grapevine.history.History.Resumed;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Link;
import dev.grapevine.sim.Loss;
import dev.grapevine.sim.Partition;
import dev.grapevine.testkit.Fault;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** Injects faults. It always spares one ready member, since nothing can survive the loss of all copies. */
final class Nemesis {
    private static final int MAX_RUNNING = 10;
    private static final int MAX_HOSTS = 18;
    private static final long PERCENT_PPB = 10_000_000;

    record ClockJumped(long toMillis) {}

    /** No fault is in effect any longer. */
    record FaultsEnded() {}

    /** The process cannot exchange packets with any other, from its start until the given time. */
    record StartedCutOff(double until) {}

    /** The only fault for so long is a partition between these processes and all others. */
    record Split(List<Instance> side, double seconds, boolean isRestConnected) {}

    /** These processes have declared all others failed, and the partition lasts for another three seconds. */
    record SideFormed(List<Instance> side) {}

    private final Cluster cluster;
    private final History history;
    private final RandomGenerator random;
    private final Consumer<Instance> onFreezeOrResume;
    private final Map<Integer, Double> clockSetBackAt = new HashMap<>();
    private final Set<Instance> doomed = new HashSet<>();
    private boolean deploying;
    private int outages;
    private double outageSince;

    Nemesis(Cluster cluster, Consumer<Instance> onFreezeOrResume) {
        this.cluster = cluster;
        this.history = cluster.history;
        this.random = cluster.random;
        this.onFreezeOrResume = onFreezeOrResume;
    }

    /** Injects overlapping faults of the plan's kinds. */
    void storm(double seconds) {
        List<FaultKind> kinds = List.copyOf(cluster.plan.faults());
        double end = history.now() + seconds;
        double longestGap = random.nextDouble(2, 12);
        while (history.now() < end) {
            FaultKind kind = cluster.pick(kinds);
            double length = Math.min(random.nextDouble(0.1, cluster.pick(List.of(3, 12, 45))), end - history.now() + 3);
            List<Degradation> passing = cluster.plan.network().passing();
            if (!passing.isEmpty() && random.nextInt(3) == 0) degrade(cluster.pick(passing), length);
            else if (cluster.plan.zoneFaults() && random.nextInt(3) == 0) inBackground(() -> failZone(length));
            else inBackground(() -> inject(kind, length));
            cluster.sleep(random.nextDouble(longestGap));
        }
    }

    /** Injects one fault into a healthy cluster, and leaves time to see its effect. */
    void drill() {
        Instance victim = cluster.pick(cluster.active());
        if (cluster.plan.faults().contains(FaultKind.SLOW_LISTENER)) {
            slowDown(cluster.pick(cluster.active()), 20);
            cluster.sleep(3);
        }
        switch (random.nextInt(4)) {
            case 0 -> {
                if (!kill(victim)) return;
                cluster.sleep(RingInvariants.CRASH_FAILOVER + 1);
                cluster.replace(victim);
            }
            case 1 -> {
                if (!stop(victim)) return;
                cluster.sleep(2);
                cluster.replace(victim);
            }
            case 2 -> {
                cluster.add(true);
                for (int i = 0; i < 10 * RingInvariants.JOIN_SECONDS; i++) {
                    cluster.workloads().forEach(workload -> workload.duringJoin(victim));
                    cluster.sleep(0.1);
                }
            }
            default -> split();
        }
    }

    private void split() {
        List<Instance> side = cluster.plan.zoneFaults() ? oneZone() : someOf(cluster.active());
        double seconds = 20;
        // A disconnected pair that loses its last relay is two sides.
        boolean isRestConnected = cluster.active().stream()
                .anyMatch(other -> !side.contains(other)
                        && !cluster.plan.network().affects(Degradation.PAIR_DISCONNECTED, other.host));
        history.add(null, new Split(side, seconds, isRestConnected));
        block(Partition.isolate(hosts(side)), Partition.Scope.ALL, "partition of " + side, seconds);
        cluster.sleep(seconds - 3);
        if (side.size() == 1 && cluster.active().size() > 1)
            history.add(
                    side.getFirst(),
                    new NetworkInvariants.HealthWhileAlone(side.getFirst().node.health()));
        List<Instance> rest = new ArrayList<>(cluster.active());
        rest.removeAll(side);
        for (List<Instance> group : List.of(side, rest)) {
            List<String> names =
                    group.stream().map(instance -> instance.name).sorted().toList();
            if (group.stream()
                    .allMatch(instance -> Cluster.liveMembers(instance).equals(names)))
                history.add(null, new SideFormed(group));
        }
        cluster.sleep(3);
    }

    private void inject(FaultKind kind, double seconds) {
        List<Instance> candidates = new ArrayList<>(cluster.active());
        candidates.removeAll(doomed);
        if (candidates.isEmpty()) return;
        Instance victim = cluster.pick(candidates);
        List<Instance> side = someOf(candidates);
        Partition apart = Partition.isolate(hosts(side));
        switch (kind) {
            case PARTITION -> block(apart, Partition.Scope.ALL, "partition of " + side, seconds);
            case BRIDGE -> bridge(side, victim, seconds);
            case ONE_WAY -> oneWay(side, victim, seconds);
            case FLAPPING -> flap(apart, side, seconds);
            case LOSS -> lose(victim, seconds);
            case TCP_BLOCKED -> blockTcp(victim, seconds);
            case KILL -> replaceAfter(kill(victim), victim, seconds / 3);
            case STOP -> replaceAfter(stop(victim), victim, seconds / 3);
            case RESTART -> restart(victim, seconds / 5);
            case CRASH_LOOP -> crashLoop(victim, cluster.pick(candidates));
            case ROLLING_DEPLOY -> rollingDeploy();
            case SCALE_OUT -> scaleOut(seconds);
            case PAUSE -> freeze(victim, false, seconds);
            case SUSPEND -> freeze(victim, true, seconds);
            case CLOCK_JUMP -> jumpClock(victim);
            case CLOCK_DRIFT -> drift(seconds);
            case SLOW_LISTENER -> slowDown(victim, seconds);
        }
    }

    // ---- zones ----

    /** Cuts a zone off, in one direction or both, or kills all its members at once. */
    private void failZone(double seconds) {
        if (cluster.active().isEmpty()) return;
        List<Instance> zone = oneZone();
        switch (random.nextInt(4)) {
            case 0 ->
                block(Partition.isolate(hosts(zone)), Partition.Scope.ALL, "partition of the zone " + zone, seconds);
            case 1 -> oneWay(zone, cluster.pick(cluster.active()), seconds);
            case 2 -> zone.forEach(victim -> inBackground(() -> replaceAfter(kill(victim), victim, seconds)));
            default -> zone.forEach(victim -> inBackground(() -> restart(victim, seconds)));
        }
    }

    private List<Instance> oneZone() {
        String zone = cluster.plan.zone(cluster.pick(cluster.active()).host);
        return cluster.active().stream()
                .filter(instance -> cluster.plan.zone(instance.host).equals(zone))
                .toList();
    }

    // ---- the network ----

    private void block(Partition partition, Partition.Scope scope, String description, double seconds) {
        cluster.network().partition(partition, scope);
        outage(description, seconds, () -> cluster.network().heal(partition));
    }

    /** Degrades the network of one member, of several, or of all. */
    private void degrade(Degradation degradation, double seconds) {
        List<Instance> running = history.running();
        List<Instance> victims = random.nextInt(3) == 0 ? running : someOf(running);
        Instance other = cluster.pick(running);
        List<Fault> faults = victims.stream()
                .map(victim -> cluster.degrade(degradation, victim.host, other.host))
                .toList();
        String peer = degradation == Degradation.PAIR_DISCONNECTED ? " from " + other : "";
        outage(degradation + " at " + victims + peer, seconds, () -> faults.forEach(Fault::heal));
    }

    private void outage(String description, double seconds, Runnable heal) {
        if (outages++ == 0) outageSince = history.now();
        lasting(null, description, seconds, () -> {
            heal.run();
            // TCP doubles its retransmission timeout, so a connection may stay silent for as long again.
            if (--outages == 0)
                cluster.after(Math.max(0, history.now() - outageSince - History.SETTLING), cluster.hold());
        });
    }

    /** Splits the cluster, except for one member that reaches both sides. */
    private void bridge(List<Instance> side, Instance bridge, double seconds) {
        BitSet near = hosts(side);
        near.clear(cluster.host(bridge).index());
        BitSet far = allBut(near);
        far.clear(cluster.host(bridge).index());
        String description = "partition of " + side + ", bridged by " + bridge;
        block(new Partition.OneWay(near, far), Partition.Scope.ALL, description, seconds);
        block(new Partition.OneWay(far, near), Partition.Scope.ALL, description + " (way back)", seconds);
    }

    private void oneWay(List<Instance> side, Instance other, double seconds) {
        BitSet near = hosts(side);
        BitSet far = random.nextInt(3) == 0 ? hosts(List.of(other)) : allBut(near);
        String peers = far.cardinality() == 1 ? other.toString() : "the others";
        if (random.nextBoolean())
            block(
                    new Partition.OneWay(near, far),
                    Partition.Scope.ALL,
                    "nothing from " + side + " to " + peers,
                    seconds);
        else
            block(
                    new Partition.OneWay(far, near),
                    Partition.Scope.ALL,
                    "nothing from " + peers + " to " + side,
                    seconds);
    }

    private void flap(Partition apart, List<Instance> side, double seconds) {
        long onMillis = random.nextLong(100, 6000);
        long offMillis = random.nextLong(100, 6000);
        block(
                new Partition.FlipFlop(
                        apart, cluster.simulation().nowNanos(), onMillis * 1_000_000, offMillis * 1_000_000),
                Partition.Scope.ALL,
                side + " flap: " + onMillis + " ms cut off, " + offMillis + " ms connected",
                seconds);
    }

    private void lose(Instance victim, double seconds) {
        Host host = cluster.host(victim);
        int percent = random.nextInt(10, 91);
        Loss loss = new Loss.Independent(percent / 100.0);
        switch (random.nextInt(3)) {
            case 0 -> {
                cluster.simulation().setInboundLoss(host, loss);
                lasting(
                        victim,
                        percent + " % inbound loss",
                        seconds,
                        () -> cluster.simulation().setInboundLoss(host, Loss.NONE));
            }
            case 1 -> {
                cluster.simulation().setOutboundLoss(host, loss);
                lasting(
                        victim,
                        percent + " % outbound loss",
                        seconds,
                        () -> cluster.simulation().setOutboundLoss(host, Loss.NONE));
            }
            default -> {
                cluster.network()
                        .link(Link.LAN.loss(percent / 150.0).duplicate(0.1).reorder(0.2, 800_000_000));
                String description = percent * 2 / 3 + " % loss on all links, with copies and delays";
                lasting(null, description, seconds, () -> cluster.network().link(Link.LAN));
            }
        }
    }

    /** Lets small messages overtake large ones. If the plan has kills, the sender may die and leave a gap. */
    private void blockTcp(Instance victim, double seconds) {
        block(Partition.isolate(hosts(List.of(victim))), Partition.Scope.TCP, "no TCP for " + victim, seconds);
        if (cluster.plan.faults().contains(FaultKind.KILL)) replaceAfter(kill(victim), victim, seconds);
    }

    // ---- processes ----

    private boolean kill(Instance victim) {
        if (!doom(victim)) return false;
        cluster.kill(victim, random.nextInt(3) == 0);
        return true;
    }

    private boolean stop(Instance victim) {
        if (!doom(victim)) return false;
        cluster.stop(victim);
        return true;
    }

    /** Lets a process make its last calls, unless it must be spared. */
    private boolean doom(Instance victim) {
        boolean anotherIsReady = history.running().stream()
                .anyMatch(other -> other != victim && other.isReady() && !doomed.contains(other));
        if (!anotherIsReady || !victim.isActive() || !doomed.add(victim)) return false;
        cluster.workloads().forEach(workload -> workload.beforeEnd(victim));
        cluster.sleep(random.nextDouble(random.nextBoolean() ? 0.003 : 0.3));
        return true;
    }

    private void replaceAfter(boolean ended, Instance victim, double seconds) {
        if (!ended) return;
        cluster.sleep(seconds);
        cluster.replace(victim);
    }

    private Instance restart(Instance victim, double downSeconds) {
        if (!(random.nextInt(4) == 0 ? stop(victim) : kill(victim))) return victim;
        cluster.sleep(downSeconds);
        return cluster.restart(victim, random.nextInt(3) > 0);
    }

    /** Restarts a member again and again, while the only witness of its first writes is cut off. */
    private void crashLoop(Instance victim, Instance witness) {
        List<Instance> pair = List.of(victim, witness);
        block(Partition.isolate(hosts(pair)), Partition.Scope.ALL, "partition of " + pair, 1.5);
        cluster.sleep(1);
        if (!kill(victim)) return;
        int restarts = random.nextInt(2, 7);
        if (witness != victim)
            block(
                    Partition.isolate(hosts(List.of(witness))),
                    Partition.Scope.ALL,
                    "partition of " + witness,
                    3.0 * restarts);
        Instance current = cluster.restart(victim, false);
        for (int i = 0; i < restarts; i++) {
            cluster.sleep(random.nextDouble(0.5, 4));
            current = restart(current, 0.01);
        }
    }

    /** Replaces every member by one with a new name and no data. Each old one stops once its successor is ready. */
    private void rollingDeploy() {
        List<Instance> old = cluster.active();
        if (deploying || cluster.hosts() + old.size() > MAX_HOSTS) return;
        deploying = true;
        int surge = Math.min(random.nextBoolean() ? 1 : random.nextInt(1, old.size() + 1), 6);
        for (int first = 0; first < old.size(); first += surge) {
            List<Instance> batch = old.subList(first, Math.min(first + surge, old.size()));
            List<Instance> fresh = batch.stream()
                    .map(instance -> cluster.add(instance.opensRings))
                    .toList();
            if (!cluster.runUntil(() -> fresh.stream().allMatch(Instance::isReady), 40)) break;
            batch.forEach(instance -> inBackground(() -> stop(instance)));
            cluster.sleep(0.01);
            cluster.runUntil(
                    () -> batch.stream().noneMatch(instance -> doomed.contains(instance) && instance.isRunning()), 120);
        }
        deploying = false;
    }

    /** Adds several members at once. The first may be cut off from its start, or in the middle of its sync. */
    private void scaleOut(double seconds) {
        int room = Math.min(MAX_RUNNING - history.running().size(), MAX_HOSTS - cluster.hosts());
        if (room <= 0) return;
        Instance first = cluster.add(true);
        Partition alone = Partition.isolate(hosts(List.of(first)));
        Runnable cutOff = () -> block(alone, Partition.Scope.ALL, "partition of " + first, seconds);
        switch (random.nextInt(3)) {
            case 0 -> {
                history.add(first, new StartedCutOff(history.now() + seconds));
                cutOff.run();
            }
            case 1 ->
                inBackground(() -> {
                    cluster.sleep(random.nextDouble(1.5));
                    cutOff.run();
                });
            default -> {}
        }
        for (int more = random.nextInt(Math.min(room, cluster.plan.members() + 1)); more > 0; more--) {
            cluster.sleep(random.nextDouble(0.15));
            cluster.add(true);
        }
    }

    private void freeze(Instance victim, boolean suspend, double seconds) {
        // A wall clock that was just set back hides the suspend, and no lease survives one that neither clock shows.
        if (suspend && history.now() - clockSetBackAt.getOrDefault(victim.host, -60.0) < 10) return;
        double since = history.now();
        victim.frozen = true;
        onFreezeOrResume.accept(victim);
        if (suspend) cluster.simulation().suspend(cluster.host(victim));
        else cluster.simulation().pause(cluster.host(victim));
        lasting(victim, suspend ? "is suspended" : "is paused", seconds, () -> {
            cluster.simulation().resume(cluster.host(victim));
            victim.frozen = false;
            history.add(victim, new Resumed(since));
            onFreezeOrResume.accept(victim);
        });
    }

    private void slowDown(Instance victim, double seconds) {
        victim.slowUntil = Math.max(victim.slowUntil, history.now() + seconds);
        history.add(victim, new Note(String.format(Locale.ROOT, "slow listeners block for %.1f s", seconds)));
    }

    // ---- clocks ----

    private void jumpClock(Instance victim) {
        Host host = cluster.host(victim);
        long range = cluster.pick(List.of(2_000L, 30_000L, 600_000L));
        long offsetMillis = random.nextLong(-range, range);
        long before = cluster.simulation().epochMillis(host);
        cluster.simulation().setWallOffset(host, offsetMillis);
        long jumpMillis = cluster.simulation().epochMillis(host) - before;
        if (jumpMillis < 0) clockSetBackAt.put(victim.host, history.now());
        history.add(victim, new ClockJumped(before + jumpMillis));
        cluster.disturb(victim, "wall clock jumps by " + jumpMillis + " ms");
    }

    /** Lets clock rates differ by almost 10 % for a while, and by 1 % for good. */
    private void drift(double seconds) {
        spreadClockRates(9 * PERCENT_PPB);
        lasting(null, "clocks drift", seconds, () -> spreadClockRates(PERCENT_PPB));
    }

    private void spreadClockRates(long ppb) {
        for (Host host : cluster.simulation().hosts())
            cluster.simulation().drift(host, (random.nextBoolean() ? ppb : -ppb) / 2);
    }

    // ---- helpers ----

    private void lasting(Instance victim, String description, double seconds, Runnable undo) {
        Runnable ended = cluster.beginFault(victim, String.format(Locale.ROOT, "%s, for %.3f s", description, seconds));
        cluster.after(seconds, () -> {
            undo.run();
            ended.run();
        });
    }

    private void inBackground(Runnable script) {
        Runnable ended = cluster.hold();
        cluster.after(0, () -> {
            script.run();
            ended.run();
        });
    }

    /** Returns one member, or up to half of them. */
    private List<Instance> someOf(List<Instance> candidates) {
        List<Instance> shuffled = new ArrayList<>(candidates);
        Collections.shuffle(shuffled, random);
        return List.copyOf(shuffled.subList(
                0, random.nextBoolean() ? 1 : 1 + random.nextInt(Math.max(1, shuffled.size() / 2))));
    }

    private BitSet hosts(List<Instance> instances) {
        BitSet hosts = new BitSet();
        instances.forEach(instance -> hosts.set(cluster.host(instance).index()));
        return hosts;
    }

    private static BitSet allBut(BitSet hosts) {
        BitSet others = new BitSet();
        others.set(0, 2 * MAX_HOSTS);
        others.andNot(hosts);
        return others;
    }
}
