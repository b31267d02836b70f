package dev.grapevine.testkit.faults;

import dev.grapevine.sim.IpStack;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Setup.Option;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/** Which machine and zone each host is on. It is fixed, so that a fault also covers the pods that start while it lasts. */
final class Topology {
    /** Above this number, new pods reuse the hosts of old ones. */
    static final int MAX_HOSTS = 128;

    private final int machines;
    private final int zones;
    private final boolean someLackAZone;
    private final List<IpStack> stacks;

    Topology(Setup setup) {
        RandomGenerator random = setup.random("topology");
        int sharedMachines = Math.max(random.nextInt(2, 4), setup.members() / 3);
        int someZones = random.nextInt(2, 5);
        machines = setup.has(Option.SHARED_MACHINES) ? sharedMachines : MAX_HOSTS;
        zones = setup.has(Option.ZONES) ? someZones : 0;
        someLackAZone = random.nextInt(4) == 0;
        List<List<IpStack>> withIpv6 = List.of( // any two hosts share a family
                List.of(IpStack.IPV6),
                List.of(IpStack.DUAL),
                List.of(IpStack.DUAL, IpStack.IPV6),
                List.of(IpStack.IPV4, IpStack.DUAL));
        stacks = setup.has(Option.IPV6) ? withIpv6.get(random.nextInt(withIpv6.size())) : List.of(IpStack.IPV4);
    }

    int machine(int host) {
        return host % machines;
    }

    /** Returns the zone of a host; empty for none. */
    String zone(int host) {
        if (zones == 0) return "";
        int zone = machine(host) % zones;
        return someLackAZone && zone == 0 ? "" : "zone" + zone;
    }

    IpStack stack(int index) {
        return stacks.get(index % stacks.size());
    }

    static BitSet hosts(IntPredicate condition) {
        BitSet hosts = new BitSet();
        IntStream.range(0, MAX_HOSTS).filter(condition).forEach(hosts::set);
        return hosts;
    }

    static BitSet hosts(List<Instance> instances) {
        BitSet hosts = new BitSet();
        instances.forEach(instance -> hosts.set(instance.pod().host()));
        return hosts;
    }

    static BitSet all() {
        return hosts(host -> true);
    }

    static BitSet allBut(BitSet others) {
        return hosts(host -> !others.get(host));
    }

    BitSet machineOf(Instance instance) {
        return hosts(host -> machine(host) == instance.pod().machine());
    }

    BitSet zoneOf(Instance instance) {
        String zone = zone(instance.pod().host());
        return hosts(host -> zone(host).equals(zone));
    }

    /** Returns the hosts of some processes, and a random share of those that are free, on which later pods may start. */
    static BitSet side(List<Instance> members, List<Instance> running, RandomGenerator random) {
        BitSet own = hosts(members);
        BitSet used = hosts(running);
        double share = random.nextInt(3) / 2.0;
        return hosts(host -> random.nextDouble() < share && !used.get(host) || own.get(host));
    }
}
