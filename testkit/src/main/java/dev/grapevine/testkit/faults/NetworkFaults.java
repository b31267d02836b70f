package dev.grapevine.testkit.faults;

import dev.grapevine.sim.Host;
import dev.grapevine.sim.Link;
import dev.grapevine.sim.Loss;
import dev.grapevine.sim.Partition;
import dev.grapevine.sim.Simulation;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Setup.Option;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** Partitions, loss, delay and firewalls. */
final class NetworkFaults {
    /** What an MTU of 1,280 bytes leaves over IPv6. */
    private static final int SMALL_MTU_PAYLOAD_BYTES = 1_232;

    /** TCP doubles its retransmission timeout up to this. */
    private static final double MAX_TCP_BACKOFF = 120;

    private static final List<Option> DEFECTS = List.of(
            Option.UDP_DROPPED,
            Option.TCP_DROPPED,
            Option.TCP_REJECTED,
            Option.SMALL_MTU,
            Option.SIDECARS,
            Option.PORT_MAPPINGS);

    private NetworkFaults() {}

    static void partition(Injection fault, List<Instance> members) {
        if (!members.isEmpty())
            partition(fault, Topology.side(members, fault.cluster.history.running(), fault.random), members.toString());
    }

    /** Either side may also lose the arbiter and the seed provider, and its pods may be force-deleted. */
    static void partition(Injection fault, BitSet side, String members) {
        block(
                fault,
                Cause.PARTITION,
                side,
                Partition.isolate(side),
                Partition.Scope.ALL,
                "a partition cuts off " + members);
        switch (fault.random.nextInt(4)) {
            case 0 -> ServiceFaults.cutOff(fault, side, "that side");
            case 1 -> ServiceFaults.cutOff(fault, fault.oneIn(3) ? Topology.allBut(side) : side, "one side");
            default -> {}
        }
    }

    /** Partitions that follow each other without a gap, so that some members carry news from one side to the other. */
    static void shiftPartition(Injection fault) {
        List<Instance> side = new ArrayList<>(fault.take(fault.cluster.history.running(), 1));
        int stages = fault.random.nextInt(2, 5);
        int longest = fault.random.nextInt(2);
        for (int stage = 0; stage < stages; stage++) {
            Injection part = fault.lasting(stage == longest ? fault.seconds : fault.random.nextDouble(0.5, 15));
            List<Instance> running = fault.cluster.history.running();
            side.retainAll(running);
            if (stage > longest && fault.oneIn(4)) isolateAll(part.lasting(part.seconds + 0.001));
            else if (!side.isEmpty()) isolate(part.lasting(part.seconds + 0.001), side);
            fault.cluster.sleep(part.seconds);
            List<Instance> others = fault.cluster.history.running().stream()
                    .filter(instance -> !side.contains(instance))
                    .toList();
            if (fault.oneIn(3) || others.size() < 2) side.clear();
            side.addAll(fault.take(others, fault.oneIn(4) ? 2 : 1));
        }
    }

    static void isolateAll(Injection fault) {
        block(fault, new Partition.Everywhere(), "no member reaches any other");
    }

    /** Splits the cluster, except for one member that reaches both sides. */
    static void bridge(Injection fault) {
        fault.victim().ifPresent(bridge -> {
            List<Instance> side = fault.someOf(fault.cluster.history.running());
            BitSet near = Topology.hosts(side);
            BitSet far = Topology.allBut(near);
            near.clear(bridge.pod().host());
            far.clear(bridge.pod().host());
            Partition back = new Partition.OneWay(far, near);
            fault.cluster.network().partition(back);
            fault.cluster.after(fault.seconds, () -> fault.cluster.network().heal(back));
            block(fault, new Partition.OneWay(near, far), side + " reach the others only through " + bridge);
        });
    }

    static void oneWay(Injection fault) {
        List<Instance> side = fault.someOf(fault.cluster.history.running());
        List<Instance> one = fault.take(fault.cluster.history.running(), 1);
        BitSet near = Topology.hosts(side);
        boolean isToOne = fault.oneIn(3);
        BitSet far = isToOne ? Topology.hosts(one) : Topology.allBut(near);
        String peers = isToOne ? one.toString() : "the others";
        if (fault.random.nextBoolean())
            block(fault, new Partition.OneWay(near, far), "nothing gets from " + side + " to " + peers);
        else block(fault, new Partition.OneWay(far, near), "nothing gets from " + peers + " to " + side);
    }

    static void flap(Injection fault) {
        List<Instance> side = fault.someOf(fault.cluster.history.running());
        long onMillis = fault.random.nextLong(100, 6_000);
        long offMillis = fault.random.nextLong(100, 6_000);
        Partition apart = Partition.isolate(Topology.hosts(side));
        block(
                fault,
                new Partition.FlipFlop(
                        apart, fault.cluster.simulation().nowNanos(), onMillis * 1_000_000, offMillis * 1_000_000),
                side + " flap: " + onMillis + " ms cut off, " + offMillis + " ms connected");
    }

    static void lose(Injection fault) {
        fault.victim().ifPresent(victim -> {
            Simulation simulation = fault.cluster.simulation();
            Host host = fault.cluster.host(victim);
            int percent = fault.random.nextInt(10, 91);
            Loss loss = new Loss.Independent(percent / 100.0);
            switch (fault.random.nextInt(3)) {
                case 0 -> {
                    simulation.setInboundLoss(host, loss);
                    outage(
                            fault,
                            victim + " loses " + percent + " % of what it should get",
                            () -> simulation.setInboundLoss(host, Loss.NONE));
                }
                case 1 -> {
                    simulation.setOutboundLoss(host, loss);
                    outage(
                            fault,
                            victim + " loses " + percent + " % of what it sends",
                            () -> simulation.setOutboundLoss(host, Loss.NONE));
                }
                default ->
                    setLinks(
                            fault,
                            Link.LAN.loss(percent / 150.0).duplicate(0.1).reorder(0.2, (long)
                                    (1e9 * fault.between(0.3, 5))),
                            "all links lose " + percent * 2 / 3 + " %, and copy and reorder packets");
            }
        });
    }

    static void slowDown(Injection fault) {
        if (fault.random.nextBoolean()) {
            long millis = (long) fault.between(5, 1_500);
            setLinks(fault, Link.LAN.jitter(millis * 1_000_000), "all links delay packets by up to " + millis + " ms");
        } else
            fault.victim().ifPresent(victim -> {
                long bytes = (long) fault.between(2_000, 200_000);
                Host host = fault.cluster.host(victim);
                fault.cluster.simulation().bandwidth(host, bytes);
                outage(
                        fault,
                        victim + " sends at most " + bytes + " bytes a second",
                        () -> fault.cluster.simulation().bandwidth(host, 0));
            });
    }

    static Link usualLink(Setup setup) {
        return setup.has(Option.REORDERING) ? Link.LAN.duplicate(0.1).reorder(0.05, 300_000_000) : Link.LAN;
    }

    private static void setLinks(Injection fault, Link link, String description) {
        fault.cluster.network().link(link);
        outage(fault, description, () -> fault.cluster.network().link(usualLink(fault.cluster.setup)));
    }

    /** Lets small messages overtake large ones. The sender may die, and leave a gap. */
    static void blockTcp(Injection fault) {
        fault.victim().ifPresent(victim -> {
            BitSet host = Topology.hosts(List.of(victim));
            block(fault, Cause.NETWORK, host, Partition.isolate(host), Partition.Scope.TCP, victim + " has no TCP");
            if (fault.random.nextBoolean()) ProcessFaults.replace(fault, victim, false);
        });
    }

    /** Gives one member, several or all a defect that the transport must work around. */
    static void degrade(Injection fault) {
        Cluster cluster = fault.cluster;
        List<Instance> running = cluster.history.running();
        if (running.isEmpty()) return;
        List<Instance> victims = fault.oneIn(3) ? running : fault.someOf(running);
        Instance other = fault.pick(running);
        boolean isPair = fault.oneIn(DEFECTS.size());
        Option defect = fault.pick(DEFECTS);
        List<Fault> defects = victims.stream()
                .filter(victim ->
                        isPair || !cluster.setup.affects(defect, victim.pod().host()))
                .map(victim -> isPair
                        ? cluster.simulated.disconnect(cluster.index(victim), cluster.index(other))
                        : apply(cluster, defect, victim))
                .toList();
        outage(
                fault,
                victims + (isPair ? " have no path to " + other : " get the defect " + Plan.label(defect)),
                () -> defects.forEach(Fault::heal));
    }

    /** Gives the host of a process the defects that last for the whole history. They are no faults. */
    static void applyLastingDefects(Cluster cluster, Instance first) {
        for (Option defect : DEFECTS)
            if (cluster.setup.affects(defect, first.pod().host())) apply(cluster, defect, first);
    }

    private static Fault apply(Cluster cluster, Option defect, Instance victim) {
        int index = cluster.index(victim);
        return switch (defect) {
            case UDP_DROPPED -> cluster.simulated.dropUdp(index);
            case TCP_DROPPED -> cluster.simulated.dropTcp(index);
            case TCP_REJECTED -> cluster.simulated.rejectTcp(index);
            case SMALL_MTU -> cluster.simulated.limitMtu(SMALL_MTU_PAYLOAD_BYTES, index);
            case SIDECARS -> cluster.simulated.sidecar(index);
            case PORT_MAPPINGS -> cluster.simulated.portMapping(index);
            default -> throw new IllegalArgumentException(defect + " is no defect of a host");
        };
    }

    /** Cuts a process off from its start to its end, as a missing network policy does. */
    static void blockWhileRunning(Cluster cluster, Instance victim) {
        Partition alone = Partition.isolate(Topology.hosts(List.of(victim)));
        cluster.network().partition(alone);
        cluster.inBackground(() -> {
            cluster.await(() -> !victim.isRunning(), History.NEVER);
            cluster.network().heal(alone);
        });
    }

    static void isolate(Injection fault, List<Instance> side) {
        BitSet hosts = Topology.hosts(side);
        block(
                fault,
                Cause.PARTITION,
                hosts,
                Partition.isolate(hosts),
                Partition.Scope.ALL,
                "a partition cuts off " + side);
    }

    private static void block(Injection fault, Partition partition, String description) {
        block(fault, Cause.NETWORK, Topology.all(), partition, Partition.Scope.ALL, description);
    }

    private static void block(
            Injection fault,
            Cause cause,
            BitSet hosts,
            Partition partition,
            Partition.Scope scope,
            String description) {
        fault.cluster.network().partition(partition, scope);
        outage(fault, cause, hosts, description, () -> fault.cluster.network().heal(partition));
    }

    private static void outage(Injection fault, String description, Runnable heal) {
        outage(fault, Cause.NETWORK, Topology.all(), description, heal);
    }

    private static void outage(Injection fault, Cause cause, BitSet hosts, String description, Runnable heal) {
        Cluster cluster = fault.cluster;
        if (cluster.outages++ == 0) cluster.outageSince = cluster.history.now();
        fault.disturb(cause, hosts, description, () -> {
            heal.run();
            // TCP doubles its retransmission timeout, so a connection may stay silent for as long again.
            double backoff = Math.min(MAX_TCP_BACKOFF, cluster.history.now() - cluster.outageSince) - History.SETTLING;
            if (--cluster.outages == 0 && backoff > 0)
                cluster.begin(Cause.NETWORK, Topology.all(), "the network is whole, but TCP may back off", backoff);
        });
    }
}
