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
 * Who stores what: the owner of each token, and the replicas that follow it. The placement is the one of Cassandra's
 * own strategies. A token belongs to the first node at or after it.
 */
public final class TokenRing {
    private final NavigableMap<BigInteger, Endpoint> owners = new TreeMap<>();
    private final Map<BigInteger, Set<Address>> disputed = new TreeMap<>();
    private final Map<String, Set<Address>> nodes = new HashMap<>(); // by data center
    private final Map<String, Set<String>> racks = new HashMap<>(); // by data center

    /** The ring of those {@code endpoints} that are in it. */
    public TokenRing(Collection<Endpoint> endpoints) {
        for (Endpoint each : endpoints) {
            if (!each.isInRing()) continue;
            for (BigInteger token : each.tokens()) {
                Endpoint other = owners.get(token);
                if (other != null && !other.address().equals(each.address()))
                    disputed.computeIfAbsent(token, none -> new LinkedHashSet<>(List.of(other.address())))
                            .add(each.address());
                if (other == null || each.state().generation() > other.state().generation()) owners.put(token, each);
            }
        }
        for (Endpoint each : owners.values()) {
            nodes.computeIfAbsent(each.dataCenter(), none -> new HashSet<>()).add(each.address());
            racks.computeIfAbsent(each.dataCenter(), none -> new HashSet<>()).add(each.rack());
        }
    }

    /** Tokens that several nodes claim. The one that was started last owns them. */
    public Map<BigInteger, Set<Address>> disputed() {
        return disputed;
    }

    /** The replicas of a token by SimpleStrategy, its owner first. */
    public List<Address> replicas(BigInteger token, int factor) {
        Set<Address> replicas = new LinkedHashSet<>();
        for (Endpoint each : from(token)) {
            if (replicas.size() >= factor) break;
            replicas.add(each.address());
        }
        return List.copyOf(replicas);
    }

    /**
     * The replicas of a token by NetworkTopologyStrategy, in the order of the ring.
     *
     * @param factors how many replicas each data center has
     */
    public List<Address> replicas(BigInteger token, Map<String, Integer> factors) {
        Map<String, Chosen> chosen = new LinkedHashMap<>();
        for (Map.Entry<String, Integer> each : factors.entrySet()) {
            String center = each.getKey();
            int factor = each.getValue();
            int missing = Math.min(factor, nodes.getOrDefault(center, Set.of()).size());
            if (missing > 0)
                chosen.put(
                        center,
                        new Chosen(
                                missing,
                                factor - racks.getOrDefault(center, Set.of()).size()));
        }
        Set<Address> replicas = new LinkedHashSet<>();
        for (Endpoint each : from(token)) {
            if (chosen.isEmpty()) break;
            Chosen center = chosen.get(each.dataCenter());
            if (center == null || replicas.contains(each.address()) || !center.takes(each.rack())) continue;
            replicas.add(each.address());
            if (center.missing == 0) chosen.remove(each.dataCenter());
        }
        return List.copyOf(replicas);
    }

    /** The choice in one data center: a second node of a rack counts only if there are fewer racks than replicas. */
    private static final class Chosen {
        final Set<String> racks = new HashSet<>();
        int missing;
        int repeats;

        Chosen(int missing, int repeats) {
            this.missing = missing;
            this.repeats = repeats;
        }

        boolean takes(String rack) {
            if (!racks.add(rack) && --repeats < 0) return false;
            missing--;
            return true;
        }
    }

    /** The owners of all tokens, once around the ring. */
    private List<Endpoint> from(BigInteger token) {
        List<Endpoint> around = new ArrayList<>(owners.tailMap(token, true).values());
        around.addAll(owners.headMap(token, false).values());
        return around;
    }
}
