package dev.grapevine;

import dev.grapevine.membership.Member;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.UnaryOperator;

/** Interns {@link Member} objects across the nodes of one event loop, so that N nodes do not keep N copies. */
final class MemberInterner implements UnaryOperator<Member> {
    // Weak, or every pod that ever lived would stay here.
    private final Map<Member, WeakReference<Member>> interned = new WeakHashMap<>();

    @Override
    public Member apply(Member member) {
        WeakReference<Member> reference = interned.get(member);
        Member cached = reference == null ? null : reference.get();
        if (cached != null) return cached;
        interned.put(member, new WeakReference<>(member));
        return member;
    }
}
