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

/** The members as replicated state sees them, and which origins belong to their present processes. */
final class Members {
    private final TreeMap<String, Member> byName = new TreeMap<>();
    private final Set<Origin> writers = new LinkedHashSet<>(); // of shared entries, in the members' present processes
    private MemberSnapshot roster = MemberSnapshot.EMPTY;
    private boolean isComplete = true;

    boolean isCurrent(MemberSnapshot now) {
        return now == roster;
    }

    /** @param self this node, which counts as live even while it leaves */
    void update(MemberSnapshot now, Member self) {
        roster = now;
        byName.clear();
        for (Member member : now.members()) byName.put(member.name(), member);
        byName.put(self.name(), self.isLive() ? self : self.withStatus(Status.ALIVE, self.incarnation()));
        writers.clear();
        isComplete = true;
        for (Member member : byName.values()) {
            writers.add(new Origin(member.name(), member.generation(), true));
            isComplete &= member.isLive();
        }
    }

    /** All members, failed ones included, ascending by name. */
    Collection<Member> all() {
        return byName.values();
    }

    @Nullable
    Member get(String name) {
        return byName.get(name);
    }

    /** The origins of the members' present processes for writes to shared entries. */
    Set<Origin> writers() {
        return writers;
    }

    /** Whether all members are live, so that no unreachable node can hold other state. */
    boolean isComplete() {
        return isComplete;
    }

    /** Addresses of the live members without this node. */
    List<Address> others() {
        return roster.livePeers();
    }

    /** Whether these are facts of a member's present process, or writes to shared entries. */
    boolean include(Origin origin) {
        if (origin.shared()) return true;
        Member member = byName.get(origin.node());
        return member != null && member.generation() == origin.runId();
    }

    /** Whether the process behind an origin has surely ended: its node left or restarted. A failed node may return. */
    boolean isOver(Origin origin) {
        if (origin.shared()) return !writers.contains(origin);
        Member member = byName.get(origin.node());
        return member == null || member.generation() > origin.runId();
    }
}
