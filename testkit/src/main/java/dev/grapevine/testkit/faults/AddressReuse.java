package dev.grapevine.testkit.faults;

import dev.grapevine.Grapevine;
import dev.grapevine.sim.IpStack;
import dev.grapevine.testkit.SimulatedCluster;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;

/** Another application with the same cluster name and key, whose pods get the addresses of dead members. */
public final class AddressReuse {
    /** The names of its members start with this. */
    public static final String PREFIX = "foreign";

    private static final int MAX_NODES = 4;

    /** How long a join that began while the seeds still named an address may take to arrive there. */
    private static final double COOLDOWN = 2;

    /** A pod of another application has got the address of the process that ran on this one's host before. */
    public record AddressReused() {}

    /** A pod of another application has heard of a member. Some process that runs records it. */
    public record Merged(String evidence) {}

    private final History history;
    private final SimulatedCluster members;
    private final SimulatedCluster otherCluster;

    AddressReuse(History history, SimulatedCluster members, IpStack stack) {
        this.history = history;
        this.members = members;
        otherCluster =
                members.startOtherCluster(1, index -> NodeBuilders.forNetwork(history.setup(), PREFIX + index, false));
        otherCluster.ipStacks(index -> stack);
        otherCluster.deploy(
                node -> node.onMember(change -> see(node, change.member().name())));
    }

    /** Starts such a pod at the address of a process that has ended. Returns false if there are enough, or it is too early. */
    boolean takeAddressOf(Instance ended, int index) {
        if (otherCluster.size() == MAX_NODES || history.now() - ended.endedAt() < COOLDOWN) return false;
        members.reuseAddress(index, otherCluster);
        return true;
    }

    private void see(Grapevine node, String name) {
        if (!name.startsWith(PREFIX) && !history.running().isEmpty())
            history.running().getFirst().record(new Merged(node.name() + " has heard of " + name));
    }
}
