package dev.grapevine;

import dev.grapevine.membership.Member;
import dev.grapevine.ring.OwnerTable;
import dev.grapevine.ring.RingMembers;
import dev.grapevine.ring.Slots;
import dev.grapevine.stack.Arguments;
import java.util.List;
import java.util.Optional;

/**
 * The owners of a {@link Ring}'s keys according to one member list, for a client that routes requests and does not take
 * part in the ring. Immutable. It knows nothing of leases and hand-offs, so the receiver must check {@link Ring#owns}.
 * <pre>{@code
 * Optional<String> owner = RingOwners.of("jobs", node.members()).owner("invoice-7");
 * }</pre>
 */
public final class RingOwners {
    private final long ringId;
    private final OwnerTable table;

    private RingOwners(long ringId, OwnerTable table) {
        this.ringId = ringId;
        this.table = table;
    }

    /** Returns the owners among the live members that take part in the ring with this name. */
    public static RingOwners of(String ring, List<Member> members) {
        Arguments.ringName(ring);
        long ringId = RingMembers.idOf(ring);
        return new RingOwners(ringId, RingMembers.of(ringId, members).owners(OwnerTable.EMPTY));
    }

    /**
     * Like {@link #of}, but a failed member keeps its keys until it has left or was {@linkplain Grapevine#forceLeave
     * removed}. Use it to place data on disks, which should not move for a restart or a partition.
     */
    public static RingOwners includingFailed(String ring, List<Member> members) {
        Arguments.ringName(ring);
        long ringId = RingMembers.idOf(ring);
        return new RingOwners(ringId, RingMembers.ownersIncludingFailed(ringId, members));
    }

    /**
     * Returns the preference list of a key, as described at {@link Ring#owners}. A longer list starts with the shorter one.
     *
     * @param count maximum number of members, {@code >= 0}
     */
    public List<String> owners(String key, int count) {
        if (count < 0) throw new IllegalArgumentException("count must not be negative: " + count);
        return table.owners(Slots.of(Arguments.ringKey(key), ringId), count);
    }

    /** Returns the name of the member that owns a key, or is about to; empty if the ring has no members. */
    public Optional<String> owner(String key) {
        return table.owner(Slots.of(Arguments.ringKey(key), ringId));
    }
}
