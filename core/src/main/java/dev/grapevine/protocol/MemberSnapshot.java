package dev.grapevine.protocol;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An immutable snapshot of the member list, shared by all protocols of a node. */
public final class MemberSnapshot {
    /**
     * How one member differs between two snapshots.
     *
     * @param before null if it was added
     * @param after null if it was removed
     */
    public record Change(@Nullable Member before, @Nullable Member after) {
        /** Returns whether a process has become live: it joined, restarted or returned. */
        public boolean isArrival() {
            return isLiveOnlyIn(after, before);
        }

        /** Returns whether a live process has failed or ended. */
        public boolean isDeparture() {
            return isLiveOnlyIn(before, after);
        }

        private static boolean isLiveOnlyIn(@Nullable Member member, @Nullable Member other) {
            return member != null
                    && member.isLive()
                    && (other == null || !other.isLive() || other.generation() != member.generation());
        }
    }

    public static final MemberSnapshot EMPTY = new MemberSnapshot(List.of(), List.of());

    private final List<Member> members;
    private final List<Address> livePeers;

    private MemberSnapshot(List<Member> members, List<Address> livePeers) {
        this.members = List.copyOf(members);
        this.livePeers = List.copyOf(livePeers);
    }

    /** Returns all members that have not left, including failed ones and this node. */
    public List<Member> members() {
        return members;
    }

    /** Returns the addresses of all live members except this node. */
    public List<Address> livePeers() {
        return livePeers;
    }

    /**
     * Returns what has changed, so that an index need not be rebuilt. For a member that kept its record and its
     * neighbors, this only compares two references.
     */
    @SuppressWarnings("ReferenceEquality") // a shortcut: equal records cancel out below
    public List<Change> changesSince(MemberSnapshot earlier) {
        Map<String, Member> removed = new LinkedHashMap<>();
        List<Member> added = new ArrayList<>();
        for (int i = 0, j = 0; i < earlier.members.size() || j < members.size(); ) {
            Member before = earlier.at(i);
            Member after = at(j);
            boolean isInsertion = before == null || after != null && before == at(j + 1);
            boolean isRemoval = !isInsertion && (after == null || after == earlier.at(i + 1));
            if (before != after && before != null && !isInsertion) removed.put(before.name(), before);
            if (before != after && after != null && !isRemoval) added.add(after);
            if (!isInsertion) i++;
            if (!isRemoval) j++;
        }
        List<Change> changes = new ArrayList<>();
        for (Member after : added) {
            Member before = removed.remove(after.name());
            if (!after.equals(before)) changes.add(new Change(before, after));
        }
        for (Member before : removed.values()) changes.add(new Change(before, null));
        return changes;
    }

    private @Nullable Member at(int index) {
        return index < members.size() ? members.get(index) : null;
    }

    /** Builds a snapshot; {@code self} is this node's name. */
    public static MemberSnapshot of(Iterable<Member> all, String self) {
        List<Member> members = new ArrayList<>();
        List<Address> livePeers = new ArrayList<>();
        for (Member member : all) {
            if (member.status() == Status.LEFT) continue;
            members.add(member);
            if (member.isLive() && !member.name().equals(self)) livePeers.add(member.address());
        }
        return new MemberSnapshot(members, livePeers);
    }
}
