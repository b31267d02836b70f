package dev.grapevine.protocol;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.util.ArrayList;
import java.util.List;

/** An immutable snapshot of the member list, shared by all protocols of a node. */
public final class MemberSnapshot {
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
