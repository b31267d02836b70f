package dev.grapevine.protocol;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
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
    public record Change(@Nullable Member before, @Nullable Member after) {}

    public static final MemberSnapshot EMPTY = new MemberSnapshot(new Member[0], "");

    private final Member[] records;
    private final List<Member> members;
    private final String self;
    private @Nullable List<Address> livePeers; // until they are needed

    private MemberSnapshot(Member[] records, String self) {
        this.records = records;
        this.members = Collections.unmodifiableList(Arrays.asList(records));
        this.self = self;
    }

    /** Returns all members that have not left, including failed ones and this node. */
    public List<Member> members() {
        return members;
    }

    /** Returns the addresses of all live members except this node. */
    public List<Address> livePeers() {
        if (livePeers != null) return livePeers;
        List<Address> peers = new ArrayList<>(records.length);
        for (Member member : records) if (member.isLive() && !member.name().equals(self)) peers.add(member.address());
        return livePeers = Collections.unmodifiableList(peers);
    }

    /**
     * Returns what has changed, so that an index need not be rebuilt. For a member that kept its record and its
     * neighbors, this only compares two references.
     */
    @SuppressWarnings("ReferenceEquality") // a shortcut: equal records cancel out below
    public List<Change> changesSince(MemberSnapshot earlier) {
        Map<String, Member> removed = new LinkedHashMap<>();
        List<Member> added = new ArrayList<>();
        for (int i = 0, j = 0; i < earlier.records.length || j < records.length; ) {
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
        return index < records.length ? records[index] : null;
    }

    /** Builds a snapshot; {@code self} is this node's name. */
    public static MemberSnapshot of(Collection<Member> all, String self) {
        Member[] records = all.toArray(new Member[0]);
        int count = 0;
        for (Member member : records) if (member.status() != Status.LEFT) records[count++] = member;
        return new MemberSnapshot(count == records.length ? records : Arrays.copyOf(records, count), self);
    }
}
