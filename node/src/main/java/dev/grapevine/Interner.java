package dev.grapevine;

import dev.grapevine.membership.Member;
import java.util.HashMap;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Interns {@link Member} objects across the nodes of one event loop, so that N nodes do not keep N copies. */
final class Interner implements UnaryOperator<Member> {
    private static final int MOST = 65_536; // bounded, since names come from the network

    private final Map<String, Member> newest = new HashMap<>();

    @Override
    public Member apply(Member member) {
        Member known = newest.get(member.name());
        if (known != null && known.equals(member)) return known;
        if (newest.size() >= MOST) newest.clear();
        newest.put(member.name(), member);
        return member;
    }
}
