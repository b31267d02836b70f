package dev.grapevine;

import dev.grapevine.membership.Member;
import java.util.HashMap;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Interns {@link Member} objects across the nodes of one event loop, so that N nodes do not keep N copies. */
final class MemberInterner implements UnaryOperator<Member> {
    private static final int MAX_SIZE = 65_536; // bounded, since names come from the network

    private final Map<String, Member> latest = new HashMap<>();

    @Override
    public Member apply(Member member) {
        Member cached = latest.get(member.name());
        if (cached != null && cached.equals(member)) return cached;
        if (latest.size() >= MAX_SIZE) latest.clear();
        latest.put(member.name(), member);
        return member;
    }
}
