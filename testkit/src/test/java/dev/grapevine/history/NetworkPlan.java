package dev.grapevine.history;

import dev.grapevine.sim.IpStack;
import dev.grapevine.transport.TransportMode;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The network of one seed. A third of the seeds have a sound one.
 *
 * @param stacks the address families, assigned to hosts in turn; any two share one
 * @param lasting what is degraded from the first moment to the last. It is no fault: the cluster counts as healthy
 * @param everyNthHost which hosts the lasting degradations affect; 1 for all
 * @param passing what the nemesis degrades for a while
 * @param reusesAddresses whether the address of a killed member may go to another application
 */
record NetworkPlan(
        TransportMode transport,
        boolean encrypted,
        List<IpStack> stacks,
        List<Degradation> lasting,
        int everyNthHost,
        List<Degradation> passing,
        boolean reusesAddresses) {
    private static final NetworkPlan SOUND =
            new NetworkPlan(TransportMode.AUTO, false, List.of(IpStack.IPV4), List.of(), 1, List.of(), false);

    private static final List<List<IpStack>> OTHER_STACKS = List.of(
            List.of(IpStack.IPV6),
            List.of(IpStack.DUAL),
            List.of(IpStack.DUAL, IpStack.IPV6),
            List.of(IpStack.IPV4, IpStack.DUAL));

    /** Lasting degradations need a third member as a relay even while one is down. */
    private static final int MEMBERS_FOR_A_DISCONNECTED_PAIR = 4;

    static NetworkPlan draw(int members, RandomGenerator random) {
        if (random.nextInt(3) == 0) return SOUND;
        TransportMode transport = random.nextInt(4) == 0 ? TransportMode.TCP : TransportMode.AUTO;
        List<Degradation> lasting = new ArrayList<>();
        List<Degradation> passing = new ArrayList<>();
        for (Degradation degradation : Degradation.values()) {
            int draw = random.nextInt(5);
            if (draw == 0 && leavesAPath(degradation, lasting, transport, members)) lasting.add(degradation);
            if (draw == 1) passing.add(degradation);
        }
        return new NetworkPlan(
                transport,
                random.nextBoolean(),
                random.nextInt(3) > 0 ? SOUND.stacks : OTHER_STACKS.get(random.nextInt(OTHER_STACKS.size())),
                lasting,
                random.nextInt(1, 4),
                passing,
                random.nextInt(4) == 0);
    }

    private static boolean leavesAPath(
            Degradation next, List<Degradation> earlier, TransportMode transport, int members) {
        if (next == Degradation.PAIR_DISCONNECTED) return members >= MEMBERS_FOR_A_DISCONNECTED_PAIR;
        if (next.blocksTcp() && transport == TransportMode.TCP) return false;
        return !next.blocksAProtocol() || earlier.stream().noneMatch(Degradation::blocksAProtocol);
    }

    IpStack stack(int host) {
        return stacks.get(host % stacks.size());
    }

    /** Returns whether a degradation lasts on the path between two processes. */
    boolean degrades(Degradation degradation, Instance one, Instance other) {
        return degradation == Degradation.PAIR_DISCONNECTED
                ? affects(degradation, one.host) && affects(degradation, other.host)
                : affects(degradation, one.host) || affects(degradation, other.host);
    }

    /** Returns whether a degradation lasts on this host. The disconnected pair is hosts 1 and 2, so that both can join through host 0. */
    boolean affects(Degradation degradation, int host) {
        return lasting.contains(degradation)
                && (degradation == Degradation.PAIR_DISCONNECTED ? host == 1 || host == 2 : host % everyNthHost == 0);
    }
}
