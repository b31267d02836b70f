package dev.grapevine.cassandra;

import dev.grapevine.core.Address;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Maps tokens to their replicas, with the placement of Cassandra's replication strategies. A token belongs to the first
 * node at or after it.
 */
public final class TokenRing {
    private final NavigableMap<BigInteger, Endpoint> owners = new TreeMap<>();
    private final Map<BigInteger, Set<Address>> tokenCollisions = new TreeMap<>();
    private final Map<String, Set<Address>> nodes = new HashMap<>(); // by data center
    private final Map<String, Set<String>> racks = new HashMap<>(); // by data center

    /** Builds the ring from those {@code endpoints} that own tokens. */
    public TokenRing(Collection<Endpoint> endpoints) {
        for (Endpoint endpoint : endpoints) {
            if (!endpoint.isInRing()) continue;
            for (BigInteger token : endpoint.tokens()) {
                Endpoint other = owners.get(token);
                if (other != null && !other.address().equals(endpoint.address()))
                    tokenCollisions
                            .computeIfAbsent(token, key -> new LinkedHashSet<>(List.of(other.address())))
                            .add(endpoint.address());
                if (other == null
                        || endpoint.state().generation() > other.state().generation()) owners.put(token, endpoint);
            }
        }
        for (Endpoint endpoint : owners.values()) {
            nodes.computeIfAbsent(endpoint.dataCenter(), key -> new HashSet<>()).add(endpoint.address());
            racks.computeIfAbsent(endpoint.dataCenter(), key -> new HashSet<>()).add(endpoint.rack());
        }
    }

    /** Returns the tokens claimed by several nodes. The node with the highest generation owns them. */
    public Map<BigInteger, Set<Address>> tokenCollisions() {
        return tokenCollisions;
    }

    /** Returns the replicas of a token under SimpleStrategy, primary first. */
    public List<Address> replicas(BigInteger token, int factor) {
        Set<Address> replicas = new LinkedHashSet<>();
        for (Endpoint endpoint : ownersFrom(token)) {
            if (replicas.size() >= factor) break;
            replicas.add(endpoint.address());
        }
        return List.copyOf(replicas);
    }

    /**
     * Returns the replicas of a token under NetworkTopologyStrategy, in ring order.
     *
     * @param factors the replication factor of each data center
     */
    public List<Address> replicas(BigInteger token, Map<String, Integer> factors) {
        Map<String, Placement> placements = new LinkedHashMap<>();
        for (Map.Entry<String, Integer> entry : factors.entrySet()) {
            String dataCenter = entry.getKey();
            int factor = entry.getValue();
            int missing =
                    Math.min(factor, nodes.getOrDefault(dataCenter, Set.of()).size());
            if (missing > 0)
                placements.put(
                        dataCenter,
                        new Placement(
                                missing,
                                factor
                                        - racks.getOrDefault(dataCenter, Set.of())
                                                .size()));
        }
        Set<Address> replicas = new LinkedHashSet<>();
        for (Endpoint endpoint : ownersFrom(token)) {
            if (placements.isEmpty()) break;
            Placement dataCenter = placements.get(endpoint.dataCenter());
            if (dataCenter == null || replicas.contains(endpoint.address()) || !dataCenter.tryAdd(endpoint.rack()))
                continue;
            replicas.add(endpoint.address());
            if (dataCenter.missing == 0) placements.remove(endpoint.dataCenter());
        }
        return List.copyOf(replicas);
    }

    /** Placement within one data center: a rack is reused only if there are fewer racks than replicas. */
    private static final class Placement {
        final Set<String> racks = new HashSet<>();
        int missing;
        int rackRepeats;

        Placement(int missing, int rackRepeats) {
            this.missing = missing;
            this.rackRepeats = rackRepeats;
        }

        boolean tryAdd(String rack) {
            if (!racks.add(rack) && --rackRepeats < 0) return false;
            missing--;
            return true;
        }
    }

    /** Returns the token owners in ring order, starting at {@code token}. */
    private List<Endpoint> ownersFrom(BigInteger token) {
        List<Endpoint> around = new ArrayList<>(owners.tailMap(token, true).values());
        around.addAll(owners.headMap(token, false).values());
        return around;
    }
}
