package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberSnapshot;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The member list as replicated state sees it, and which origins belong to running processes. */
final class ReplicaMembers {
    private final TreeMap<String, Member> byName = new TreeMap<>();
    private final Set<Origin> writers = new LinkedHashSet<>(); // shared origins of the members' current processes
    private MemberSnapshot snapshot = MemberSnapshot.EMPTY;
    private boolean allLive = true;

    boolean isCurrent(MemberSnapshot latest) {
        return latest == snapshot;
    }

    /** Updates the list. This node, {@code self}, counts as live even while it is leaving. */
    void update(MemberSnapshot latest, Member self) {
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
