package dev.grapevine.ring;

import dev.grapevine.ring.Configuration.Entry;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;

/** Spreads the voters over zones, and within a zone over hosts, so that the loss of one costs the fewest votes. */
final class VoterPlacement {
    private VoterPlacement() {}

    /**
     * Returns up to {@code targetVoters} voters. The incumbents stay unless another spreads better, and only one moves
     * at a time.
     */
    static List<Entry> choose(int targetVoters, List<Entry> incumbents, List<Entry> spares) {
        List<Entry> voters = new ArrayList<>(incumbents);
        List<Entry> candidates = new ArrayList<>(spares);
        while (voters.size() > targetVoters) voters.remove(Collections.max(voters, preference(voters)));
        while (voters.size() < targetVoters && !candidates.isEmpty()) {
            voters.add(Collections.min(candidates, preference(voters)));
            candidates.remove(voters.getLast());
        }
        return voters.equals(incumbents) && !candidates.isEmpty()
                ? improved(voters, onePerPlace(candidates, voters))
                : voters;
    }

    /** Candidates in one zone spread equally well, unless they share a voter's host. So thousands need not be compared. */
    private static List<Entry> onePerPlace(List<Entry> candidates, List<Entry> voters) {
        record Place(int zone, int host) {}
        Set<Integer> hosts =
                voters.stream().map(voter -> voter.attributes().host()).collect(Collectors.toSet());
        Map<Place, Entry> best = new LinkedHashMap<>();
        BinaryOperator<Entry> preferred = BinaryOperator.minBy(preference(List.of()));
        for (Entry entry : candidates) {
            int host = entry.attributes().host();
            best.merge(new Place(entry.zone(), hosts.contains(host) ? host : 0), entry, preferred);
        }
        return List.copyOf(best.values());
    }

    private static List<Entry> improved(List<Entry> voters, List<Entry> candidates) {
        for (Entry voter : voters) {
            List<Entry> others = new ArrayList<>(voters);
            others.remove(voter);
            Entry best = Collections.min(candidates, preference(others));
            if (cost(best, others) >= cost(voter, others)) continue;
            others.add(best);
            return others;
        }
        return voters;
    }

    private static Comparator<Entry> preference(List<Entry> voters) {
        return Comparator.comparingInt((Entry entry) -> cost(entry, voters))
                .thenComparingLong(entry -> Hash.of(entry.name()));
    }

    /** Counts the other voters that would fail together with this one. One in its zone outweighs all on its host. */
    private static int cost(Entry entry, List<Entry> voters) {
        int cost = 0;
        for (Entry voter : voters) {
            if (voter.id() == entry.id()) continue;
            if (voter.attributes().zone() == entry.attributes().zone()) cost += Configuration.MAX_VOTERS;
            if (voter.attributes().sharesHostWith(entry.attributes())) cost++;
        }
        return cost;
    }
}
