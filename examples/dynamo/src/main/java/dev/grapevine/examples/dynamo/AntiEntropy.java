package dev.grapevine.examples.dynamo;

import dev.grapevine.Grapevine;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Synchronizes the homes of a partition in the background (section 4.7). This refills a node that has lost its disk, and
 * fills one that has joined. A node only pushes; what it lacks arrives when its peers do the same.
 */
final class AntiEntropy {
    private static final Logger LOG = LoggerFactory.getLogger(AntiEntropy.class);

    private final Grapevine node;
    private final Partitioning partitioning;
    private final Replica replica;
    private final Peers peers;
    private long rounds;

    AntiEntropy(Grapevine node, Partitioning partitioning, Replica replica, Peers peers) {
        this.node = node;
        this.partitioning = partitioning;
        this.replica = replica;
        this.peers = peers;
    }

    /** Compares with the next node that shares partitions with this one. If they agree, that takes one request. */
    void round() {
        Function<String, PreferenceList> lists = partitioning.ofPartitions();
        SortedMap<String, Map<String, String>> shared = new TreeMap<>();
        replica.roots().forEach((partition, hash) -> {
            PreferenceList nodes = lists.apply(partition);
            if (!nodes.homes().contains(node.name())) return;
            for (String home : nodes.homes())
                if (!home.equals(node.name()) && nodes.healthy().contains(home))
                    shared.computeIfAbsent(home, unused -> new TreeMap<>()).put(partition, hash);
        });
        if (shared.isEmpty()) return;
        var peer = List.copyOf(shared.entrySet()).get(Math.floorMod(rounds++, shared.size()));
        push(peer.getKey(), peer.getValue());
    }

    /** Sends a peer the keys below these tree nodes in which it differs. Returns whether it has stored them all. */
    boolean push(String peer, Map<String, String> hashes) {
        try {
            descend(peer, hashes);
            return true;
        } catch (CompletionException e) {
            LOG.info("will synchronize with {} later: {}", peer, Peers.reason(e));
            return false;
        }
    }

    private void descend(String peer, Map<String, String> hashes) {
        for (String path : peers.compare(peer, hashes).join())
            MerkleTree.keyAt(path)
                    .ifPresentOrElse(
                            key -> peers.merge(peer, key, replica.read(key)).join(),
                            () -> descend(peer, replica.children(path)));
    }
}
