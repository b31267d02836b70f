package dev.grapevine;

import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Assigns keys to participants by weighted rendezvous hashing (Thaler and Ravishankar 1998; weights as in Schindelhauer
 * and Schomaker 2005) over {@value #SLOTS} slots. Each participant has a pseudo-random cost per slot, and the lowest
 * cost wins. A participant that joins or leaves therefore moves only its own slots, and every node computes the same
 * assignment. Immutable; owners are computed lazily and cached.
 */
final class OwnerTable {
    /** Enough slots for the shares of a thousand equal participants to vary by about an eighth. */
    static final int SLOTS = 1 << 16;

    /**
     * A member of the ring.
     *
     * @param weight its relative share of the keys, {@code 1..1000}
     * @param zone its failure domain; replicas of a key go to different zones if possible
     */
    record Participant(String name, int weight, String zone) {}

    /** A table without owners. */
    static final OwnerTable EMPTY = new OwnerTable(List.of());

    private final List<Participant> participants; // sorted by name
    private final Set<Participant> participantSet;
    private final List<Optional<String>> names = new ArrayList<>(); // preallocated, so that a lookup allocates nothing
    private final long[] hashes;
    private final boolean equalWeights;
    private char @Nullable [] owners; // cache: 0 is unknown, n is participant n - 1; races are benign

    /** @param participants sorted by name */
    OwnerTable(List<Participant> participants) {
        if (participants.size() >= Character.MAX_VALUE)
            throw new IllegalArgumentException("a ring must have fewer than 65535 members");
        this.participants = List.copyOf(participants);
        participantSet = new HashSet<>(participants); // only looked up, never iterated
        hashes = new long[participants.size()];
        for (int i = 0; i < hashes.length; i++) {
            String name = participants.get(i).name();
            names.add(Optional.of(name));
            hashes[i] = Hash.of(name);
        }
        equalWeights =
                participants.stream().mapToInt(Participant::weight).distinct().count() <= 1;
    }

    /**
     * Returns the slot of a key.
     *
     * @param salt per ring, so that different rings distribute the same keys independently
     */
    static int slot(String key, long salt) {
        return (int) (Hash.mix(Hash.of(key) + salt) >>> 48);
    }

    /** Returns the owner of a slot; empty if there are no participants. */
    Optional<String> owner(int slot) {
        if (hashes.length == 0) return Optional.empty();
        char[] cache = owners;
        if (cache == null) owners = cache = new char[SLOTS];
        if (cache[slot] == 0) cache[slot] = (char) (lowestCost(slot) + 1);
        return names.get(cache[slot] - 1);
    }

    private int lowestCost(int slot) {
        int best = 0;
        if (equalWeights) {
            long highest = -1;
            for (int i = 0; i < hashes.length; i++) {
                long draw = draw(slot, i);
                if (draw <= highest) continue;
                highest = draw;
                best = i;
            }
            return best;
        }
        double lowest = Double.POSITIVE_INFINITY;
        for (int i = 0; i < hashes.length; i++) {
            double x = (draw(slot, i) + 1) * 0x1p-53;
            if (1 - x > lowest * participants.get(i).weight())
                continue; // -ln x >= 1 - x, which often saves the logarithm
            double cost = cost(slot, i);
            if (cost >= lowest) continue;
            lowest = cost;
            best = i;
        }
        return best;
    }

    private long draw(int slot, int index) {
        return Hash.mix(hashes[index] + slot * 0x9E37_79B9_7F4A_7C15L) >>> 11;
    }

    private double cost(int slot, int index) {
        return -StrictMath.log((draw(slot, index) + 1) * 0x1p-53)
                / participants.get(index).weight();
    }

    /**
     * Returns the preference list of a slot: up to {@code count} owners, primary first, in distinct zones while there
     * are unused ones.
     */
    List<String> owners(int slot, int count) {
        double[] costs = new double[hashes.length];
        for (int i = 0; i < costs.length; i++) costs[i] = equalWeights ? -draw(slot, i) : cost(slot, i);
        Set<String> zones = new HashSet<>();
        boolean anyZone = false;
        List<String> chosen = new ArrayList<>();
        while (chosen.size() < Math.min(count, costs.length)) {
            int best = -1;
            double lowest = Double.POSITIVE_INFINITY; // also marks those already chosen
            for (int i = 0; i < costs.length; i++) {
                if (costs[i] >= lowest
                        || !anyZone && zones.contains(participants.get(i).zone())) continue;
                best = i;
                lowest = costs[i];
            }
            if (best < 0) {
                anyZone = true;
                continue;
            }
            costs[best] = Double.POSITIVE_INFINITY;
            zones.add(participants.get(best).zone());
            chosen.add(participants.get(best).name());
        }
        return List.copyOf(chosen);
    }

    List<Participant> participants() {
        return participants;
    }

    /**
     * Returns whether this table has all participants of {@code other}. Each of those then owns a subset of its slots
     * there.
     */
    boolean includes(OwnerTable other) {
        return participantSet.containsAll(other.participants);
    }
}
