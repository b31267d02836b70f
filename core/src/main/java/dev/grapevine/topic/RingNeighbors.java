package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.wire.Hash;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Derives a node's neighbors from the full member list, without any messages.
 *
 * <p>Members are placed on several hash rings, and adjacent members are linked (like the observers of Rapid: Suresh et
 * al., USENIX ATC 2018). The union of r random rings is a random graph of degree 2r, which is well connected and has a
 * small diameter. Nodes with the same member list agree on all links. A join or leave changes the links of 2r other
 * members.
 */
public final class RingNeighbors {
    /** A member at this distance along a ring; unsigned. */
    private record Neighbor(String name, Address address, long distance) {}

    static final int RINGS = 3;
    private static final int MAX_NAMES = 1 << 24;

    private final String self;
    private final long selfHash;
    private final @Nullable Neighbor[] nearest = new Neighbor[2 * RINGS]; // before and after this node on each ring

    RingNeighbors(String self) {
        this.self = self;
        selfHash = Hash.fnv(self);
    }

    private static long position(long hash, int ring) {
        return Hash.mix(hash + (ring + 1) * 0x9E37_79B9_7F4A_7C15L);
    }

    /**
     * Adds a member that joined or moved. Most members are not neighbors and take no memory.
     *
     * @return whether the links may have changed
     */
    boolean add(Member member) {
        if (member.name().equals(self)) return false;
        long hash = Hash.fnv(member.name());
        boolean changed = false;
        for (int ring = 0; ring < RINGS; ring++) {
            long distance = position(hash, ring) - position(selfHash, ring);
            changed |= offer(2 * ring, member, -distance);
            changed |= offer(2 * ring + 1, member, distance);
        }
        return changed;
    }

    /** Puts the member in that slot if it is nearer than the current neighbor, or is that neighbor at a new address. */
    private boolean offer(int slot, Member member, long distance) {
        Neighbor neighbor = nearest[slot];
        if (neighbor != null && Long.compareUnsigned(distance, neighbor.distance) >= 0) {
            if (distance != neighbor.distance
                    || !neighbor.name.equals(member.name())
                    || neighbor.address.equals(member.address())) return false;
        }
        nearest[slot] = new Neighbor(member.name(), member.address(), distance);
        return true;
    }

    /**
     * Removes a member.
     *
     * @return whether it was a neighbor; the caller must then {@link #add} all remaining members again
     */
    boolean remove(String name) {
        boolean removed = false;
        for (int slot = 0; slot < nearest.length; slot++) {
            Neighbor neighbor = nearest[slot];
            if (neighbor == null || !neighbor.name.equals(name)) continue;
            nearest[slot] = null;
            removed = true;
        }
        return removed;
    }

    /** Returns the current links, at most two per ring. */
    Set<Address> addresses() {
        Set<Address> addresses = new LinkedHashSet<>();
        for (Neighbor neighbor : nearest) if (neighbor != null) addresses.add(neighbor.address);
        return addresses;
    }

    /** Returns the links of all names, by index: two on each ring, with repetitions. */
    public static int[][] allLinks(List<String> names) {
        int count = names.size();
        int[][] links = new int[count][2 * RINGS];
        long[] hashes = new long[count];
        for (int i = 0; i < count; i++) hashes[i] = Hash.fnv(names.get(i));
        long[] order = new long[count];
        for (int ring = 0; ring < RINGS; ring++) {
            for (int i = 0; i < count; i++)
                order[i] = (position(hashes[i], ring) ^ Long.MIN_VALUE) & -MAX_NAMES | i; // sorts as unsigned
            Arrays.sort(order);
            for (int i = 0; i < count; i++) {
                int position = (int) order[i] & MAX_NAMES - 1;
                int next = (int) order[(i + 1) % count] & MAX_NAMES - 1;
                links[position][2 * ring] = next;
                links[next][2 * ring + 1] = position;
            }
        }
        return links;
    }
}
