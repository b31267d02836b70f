package dev.grapevine.ring;

import dev.grapevine.internal.Recordable;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Ranks the participants for each slot by weighted rendezvous hashing (Thaler and Ravishankar 1998; weights as in
 * Schindelhauer and Schomaker 2005). The first is the slot's owner. Whether one participant outranks another depends on
 * these two alone, so a join or leave moves only that participant's slots, and nodes with different views never
 * disagree about a pair. Immutable; owners are computed lazily and cached.
 */
public final class OwnerTable implements Recordable {
    /**
     * A member that can own keys.
     *
     * @param weight its relative share of the keys, {@code 1..1000}
     * @param zone its failure domain
     */
    public record Participant(String name, int weight, String zone) {}

    /** A table without owners. */
    public static final OwnerTable EMPTY = new OwnerTable(List.of());

    /**
     * @param owners by slot: 0 is unknown, n is participant n - 1
     * @param names by participant, so that a lookup allocates nothing
     */
    private record Cache(char[] owners, List<Optional<String>> names) {}

    private static final Comparator<Participant> BY_NAME = Comparator.comparing(Participant::name);

    private final List<Participant> participants;
    private final long[] hashes;
    private final int[] weights;
    private @Nullable Cache cache; // races are benign

    /**
     * Creates a table.
     *
     * @param participants sorted by name, fewer than 65,535
     */
    public OwnerTable(List<Participant> participants) {
        this(participants, null);
    }

    /** Takes what it can from the previous table, since a change leaves nearly all participants as they are. */
    @SuppressWarnings("ReferenceEquality") // most are the same instance, and this saves reading them
    private OwnerTable(List<Participant> participants, @Nullable OwnerTable previous) {
        if (participants.size() >= Character.MAX_VALUE)
            throw new IllegalArgumentException("a ring must have fewer than 65535 members");
        this.participants = List.copyOf(participants);
        hashes = new long[participants.size()];
        weights = new int[participants.size()];

        List<Participant> old = previous == null ? List.of() : previous.participants;
        for (int i = 0, j = 0; i < hashes.length; i++) {
            Participant participant = participants.get(i);
            while (j < old.size() && old.get(j) != participant && BY_NAME.compare(old.get(j), participant) <= 0) j++;
            if (previous != null && j < old.size() && old.get(j) == participant) {
                hashes[i] = previous.hashes[j];
                weights[i] = previous.weights[j++];
            } else {
                hashes[i] = Hash.of(participant.name());
                weights[i] = participant.weight();
            }
        }
    }

    /** Returns this table if it has these participants, which keeps its cache, and otherwise a new one. */
    OwnerTable with(List<Participant> next) {
        return next.equals(participants) ? this : new OwnerTable(next, this);
    }

    /** Returns the participants, sorted by name. */
    public List<Participant> participants() {
        return participants;
    }

    /** Returns the owner of a slot; empty if there are no participants. */
    public Optional<String> owner(int slot) {
        if (hashes.length == 0) return Optional.empty();
        Cache known = cache;
        if (known == null)
            cache = known = new Cache(
                    new char[Slots.COUNT],
                    participants.stream()
                            .map(participant -> Optional.of(participant.name()))
                            .toList());
        if (known.owners[slot] == 0) {
            int best = 0;
            for (int i = 1; i < hashes.length; i++) if (outranks(i, best, slot)) best = i;
            known.owners[slot] = (char) (best + 1);
        }
        return known.names.get(known.owners[slot] - 1);
    }

    /**
     * Returns the preference list of a slot: the owner, its successor, and then the best of each unused zone while there
     * is one. So it also contains the successor for the case that the owner's whole zone fails.
     */
    public List<String> owners(int slot, int count) {
        Set<String> zones = new HashSet<>();
        boolean[] isChosen = new boolean[hashes.length];
        List<String> chosen = new ArrayList<>();
        while (chosen.size() < Math.min(count, hashes.length)) {
            int best = best(slot, isChosen, chosen.size() < 2 ? Set.of() : zones);
            if (best < 0) best = best(slot, isChosen, Set.of());
            isChosen[best] = true;
            zones.add(participants.get(best).zone());
            chosen.add(participants.get(best).name());
        }
        return List.copyOf(chosen);
    }

    private int best(int slot, boolean[] excluded, Set<String> excludedZones) {
        int best = -1;
        for (int i = 0; i < hashes.length; i++)
            if (!excluded[i]
                    && !excludedZones.contains(participants.get(i).zone())
                    && (best < 0 || outranks(i, best, slot))) best = i;
        return best;
    }

    /** Returns the index of the participant with this name; negative if there is none. */
    int indexOf(String name) {
        return Collections.binarySearch(participants, new Participant(name, 1, ""), BY_NAME);
    }

    /** Returns the name hash of the participant at this index. */
    long hash(int index) {
        return hashes[index];
    }

    /** Returns whether the participant at this index ranks after a member with this {@link #draw} and weight. */
    boolean isOutranked(int index, int slot, long draw, int weight) {
        return wins(draw, weight, draw(hashes[index], slot), weights[index]);
    }

    /** Returns whether the participant at index {@code first} ranks before the one at {@code second}. */
    boolean outranks(int first, int second, int slot) {
        return isOutranked(second, slot, draw(hashes[first], slot), weights[first]);
    }

    private static boolean wins(long draw, int weight, long otherDraw, int otherWeight) {
        return weight == otherWeight ? draw > otherDraw : cost(draw, weight) < cost(otherDraw, otherWeight);
    }

    static long draw(long nameHash, int slot) {
        return Hash.mix(nameHash + slot * 0x9E37_79B9_7F4A_7C15L) >>> 11;
    }

    private static double cost(long draw, int weight) {
        return -StrictMath.log((draw + 1) * 0x1p-53) / weight;
    }

    @Override
    public List<Participant> components() {
        return participants;
    }

    @Override
    public String toString() {
        return participants.size() + " participants";
    }
}
