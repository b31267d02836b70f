package dev.grapevine.examples.dynamo;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Member;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Delivers the keys that this node holds for others (section 4.6): as a fallback, or as a home that a new node has
 * displaced (section 4.9). The hint is not stored with a key, since its preference list says where it belongs, also after
 * the ring has changed.
 *
 * <p>Unlike in the paper, a copy is kept after delivery. This node may have acknowledged the write, and if it deleted it
 * and the homes then lost their disks, the write would be gone although this disk is intact. Only {@link #cleanUp} deletes.
 */
final class HintedHandoff {
    /** A home is the process, not the name: after a restart its disk may be empty. */
    private record Delivery(long generation, Map<String, String> roots) {}

    private final Grapevine node;
    private final Partitioning partitioning;
    private final Replica replica;
    private final Peers peers;
    private final AntiEntropy antiEntropy;
    private final Map<String, Delivery> delivered = new HashMap<>();

    HintedHandoff(Grapevine node, Partitioning partitioning, Replica replica, Peers peers, AntiEntropy antiEntropy) {
        this.node = node;
        this.partitioning = partitioning;
        this.replica = replica;
        this.peers = peers;
        this.antiEntropy = antiEntropy;
    }

    /** Sends each home that is up the partitions that have changed here since it last got them. */
    void round() {
        Map<String, Map<String, String>> hints = hints();
        delivered.keySet().retainAll(hints.keySet());
        hints.forEach((home, roots) -> node.member(home).filter(Member::isLive).ifPresent(up -> deliver(up, roots)));
    }

    private void deliver(Member home, Map<String, String> roots) {
        Map<String, String> due = new TreeMap<>(roots);
        Delivery last = delivered.get(home.name());
        if (last != null && last.generation() == home.generation())
            due.entrySet().removeAll(last.roots().entrySet());
        if (!due.isEmpty() && antiEntropy.push(home.name(), due))
            delivered.put(home.name(), new Delivery(home.generation(), roots));
    }

    /** Returns for each other node the partitions that this one holds for it, with their root hashes. */
    private Map<String, Map<String, String>> hints() {
        Function<String, PreferenceList> lists = partitioning.ofPartitions();
        Map<String, Map<String, String>> hints = new TreeMap<>();
        replica.roots().forEach((partition, hash) -> {
            for (String home : otherHomes(lists.apply(partition)))
                hints.computeIfAbsent(home, unused -> new TreeMap<>()).put(partition, hash);
        });
        return hints;
    }

    /**
     * Deletes each copy that belongs elsewhere, once all its homes have acknowledged it in this node's place.
     *
     * @return the number of copies deleted
     * @throws UnavailableException if some had to be kept for a home that did not acknowledge
     */
    int cleanUp() {
        Function<String, PreferenceList> lists = partitioning.ofPartitions();
        Set<String> missing = new TreeSet<>();
        int deleted = 0;
        for (String partition : replica.roots().keySet()) {
            List<String> homes = otherHomes(lists.apply(partition));
            if (homes.isEmpty()) continue;
            for (String key : keysBelow(partition).toList()) {
                DottedVersionVectorSet versions = replica.read(key);
                for (String home : homes)
                    if (!missing.contains(home) && !acknowledges(home, key, versions)) missing.add(home);
                if (Collections.disjoint(homes, missing) && replica.discard(key, versions)) deleted++;
            }
        }
        if (missing.isEmpty()) return deleted;
        throw new UnavailableException("deleted " + deleted + " copies, but kept those for " + missing + "; try again");
    }

    private boolean acknowledges(String home, String key, DottedVersionVectorSet versions) {
        return peers.merge(home, key, versions)
                .handle((ack, error) -> error == null)
                .join();
    }

    /** Returns the homes, or none if this node is one of them. */
    private List<String> otherHomes(PreferenceList nodes) {
        return nodes.homes().contains(node.name()) ? List.of() : nodes.homes();
    }

    private Stream<String> keysBelow(String path) {
        return MerkleTree.keyAt(path)
                .map(Stream::of)
                .orElseGet(() -> replica.children(path).keySet().stream().flatMap(this::keysBelow));
    }
}
