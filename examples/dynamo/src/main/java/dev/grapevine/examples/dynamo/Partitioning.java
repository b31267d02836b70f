package dev.grapevine.examples.dynamo;

import dev.grapevine.Grapevine;
import dev.grapevine.RingOwners;
import dev.grapevine.membership.Member;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Divides the keys into 256 fixed partitions and places these on Grapevine's ring (sections 4.2 and 6.2, strategy 3). A
 * node that joins takes over whole partitions, so no Merkle tree has to be rebuilt.
 */
final class Partitioning {
    private static final String RING = "dynamo";

    private final Grapevine node;
    private final int n;

    Partitioning(Grapevine node, int n) {
        this.node = node;
        this.n = n;
        node.ring(RING); // without a quorum: both sides of a network partition go on
    }

    PreferenceList ofKey(String key) {
        return ofPartitions().apply(MerkleTree.partitionOf(key));
    }

    /** Returns the preference list of each partition, according to what gossip has told this node so far. */
    Function<String, PreferenceList> ofPartitions() {
        List<Member> members = node.members();
        RingOwners all = RingOwners.includingFailed(RING, members);
        Set<String> live =
                members.stream().filter(Member::isLive).map(Member::name).collect(Collectors.toSet());
        return partition -> {
            List<String> order = all.owners(partition, members.size());
            return new PreferenceList(
                    order.stream().limit(n).toList(),
                    order.stream().filter(live::contains).toList());
        };
    }
}
