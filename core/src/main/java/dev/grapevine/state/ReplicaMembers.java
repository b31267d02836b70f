package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberSnapshot;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The member list as replicated state sees it, and which origins belong to running processes. */
final class ReplicaMembers {
    private static final long SETTLE_NANOS = 20_000_000_000L;

    private final TreeMap<String, Member> byName = new TreeMap<>();
    private final Set<Origin> writers = new LinkedHashSet<>(); // shared origins of the members' current processes
    private MemberSnapshot snapshot = MemberSnapshot.EMPTY;
    private boolean allLive = true;
    private int size; // the members that count for a quorum; 0 until it is needed
    private int peakLive; // the most members that were live at once, less those that have left since
    private int lastLive;
    private long lastLiveSinceNanos;

    boolean isCurrent(MemberSnapshot latest) {
        return latest == snapshot;
    }

    /**
     * Updates the list. This node, {@code self}, counts as live even while it is leaving.
     *
     * @return the peers that have joined, restarted or returned
     */
    List<Address> update(MemberSnapshot latest, Member self) {
        List<Address> arrivals = new ArrayList<>();
        for (Member member : latest.members()) {
            Member before = byName.get(member.name());
            boolean isNew = before == null || !before.isLive() || before.generation() != member.generation();
            if (isNew && member.isLive() && !member.name().equals(self.name())) arrivals.add(member.address());
        }
        snapshot = latest;
        byName.clear();
        for (Member member : latest.members()) byName.put(member.name(), member);
        byName.put(self.name(), self.isLive() ? self : self.withStatus(Status.ALIVE, self.incarnation()));
        writers.clear();
        allLive = true;
        for (Member member : byName.values()) {
            writers.add(new Origin(member.name(), member.generation(), true));
            allLive &= member.isLive();
        }
        size = 0;
        return arrivals;
    }

    /** Tracks the number of live members. Unlike {@link #update}, this sees every input. */
    void onLiveCount(int live, boolean oneHasLeft, long nowNanos) {
        if (live != lastLive) {
            // A majority that has lasted is the cluster's new size: a partition takes its members all at once.
            if (nowNanos - lastLiveSinceNanos >= SETTLE_NANOS && lastLive > peakLive / 2) peakLive = lastLive;
            lastLive = live;
            lastLiveSinceNanos = nowNanos;
        }
        peakLive = Math.max(live, oneHasLeft ? peakLive - 1 : peakLive);
    }

    /**
     * Returns the size of a quorum. Failed members count, so that a minority partition has none, unless another member
     * has their address: only one of them can be running, as with a member that restarted under the same name.
     */
    int quorum() {
        if (size == 0) {
            Set<Address> addresses = new HashSet<>();
            for (Member member : byName.values()) {
                if (!member.isLive()) continue;
                addresses.add(member.address());
                size++;
            }
            for (Member member : byName.values()) if (addresses.add(member.address())) size++;
        }
        return size / 2 + 1;
    }

    /**
     * Returns how many members must be live for this node to assume that it is not in a minority partition. Failed
     * members stop counting as others take their places, so unlike quorums two such sets need not intersect.
     */
    int minLive() {
        return Math.min(quorum(), Math.max(2, peakLive / 2 + 1));
    }

    /** Returns the names of the failed members whose address no live member has taken. */
    List<String> unreachable() {
        Set<Address> inUse = new HashSet<>();
        for (Member member : byName.values()) if (member.isLive()) inUse.add(member.address());
        return byName.values().stream()
                .filter(member -> !inUse.contains(member.address()))
                .map(Member::name)
                .toList();
    }

    /** Returns all members, failed ones included, ascending by name. */
    Collection<Member> all() {
        return byName.values();
    }

    @Nullable
    Member get(String name) {
        return byName.get(name);
    }

    /** Returns the shared origins of the members' current processes. */
    Set<Origin> writers() {
        return writers;
    }

    /** Returns whether all members are live, so that no unreachable node can hold other state. */
    boolean allLive() {
        return allLive;
    }

    /** Returns whether no live member has a name before this one. That member does what only one should do. */
    boolean isFirstLive(String name) {
        return byName.headMap(name).values().stream().noneMatch(Member::isLive);
    }

    /** Returns the addresses of the live members, excluding this node. */
    List<Address> livePeers() {
        return snapshot.livePeers();
    }

    /** Returns whether the origin is shared, or is the node state of a member's current process. */
    boolean accepts(Origin origin) {
        if (origin.shared()) return true;
        Member member = byName.get(origin.node());
        return member != null && member.generation() == origin.runId();
    }

    /**
     * Returns whether an origin's process has certainly ended, because its node left or restarted. A failed node may
     * return.
     */
    boolean hasEnded(Origin origin) {
        if (origin.shared()) return !writers.contains(origin);
        Member member = byName.get(origin.node());
        return member == null || member.generation() > origin.runId();
    }
}
