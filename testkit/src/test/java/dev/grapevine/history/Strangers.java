package dev.grapevine.history;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.testkit.SimulatedCluster;
import java.nio.charset.StandardCharsets;

/** Another application with the same cluster name and key, whose pods get the addresses of dead members. */
final class Strangers {
    private static final String PREFIX = "stranger";
    private static final int MAX_NODES = 4;

    /** A stranger starts at the address of this process, which has ended. */
    record AddressReused() {}

    /** A member or a stranger has seen something of the other application. */
    record Merged(String evidence) {}

    private final Cluster cluster;
    private final SimulatedCluster members;
    private final SimulatedCluster strangers;

    Strangers(Cluster cluster, SimulatedCluster members) {
        this.cluster = cluster;
        this.members = members;
        strangers =
                members.startOtherCluster(1, index -> cluster.withNetworkSettings(Grapevine.builder(PREFIX + index)));
        strangers.ipStacks(index -> cluster.plan.network().stack(0));
        strangers.deploy(this::watch);
        members.deploy(this::watch);
    }

    /** Starts a stranger at the address of a process that has ended, unless there are enough of them. */
    void takeAddressOf(Instance ended) {
        if (strangers.size() == MAX_NODES) return;
        cluster.history.add(ended, new AddressReused());
        members.reuseAddress(ended.host, strangers);
    }

    private Grapevine watch(Grapevine node) {
        node.onMember(change -> see(node, change.member().name()));
        node.state().lwwMap("ledger", Codec.BYTES).onChange(change -> see(node, change.key()));
        var topic = node.topic(TopicWorkload.RELIABLE, Codec.BYTES, TopicWorkload.options(TopicWorkload.RELIABLE));
        topic.onMessage(message -> see(node, message.origin()));
        if (node.name().startsWith(PREFIX)) {
            node.state().lwwMap("ledger", Codec.STRING).put(node.name(), "");
            topic.publish(node.name().getBytes(StandardCharsets.UTF_8));
        }
        return node;
    }

    private void see(Grapevine node, String name) {
        if (node.name().startsWith(PREFIX) != name.startsWith(PREFIX))
            cluster.history.add(null, new Merged(node.name() + " has heard of " + name));
    }
}
