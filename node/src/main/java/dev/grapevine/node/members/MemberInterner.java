package dev.grapevine.node.members;

import dev.grapevine.internal.Interner;
import dev.grapevine.membership.Member;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.WeakHashMap;

/** Interns {@link Member} objects across the nodes of one event loop, so that N nodes do not keep N copies. */
public final class MemberInterner implements Interner {
    // Weak, or every pod that ever lived would stay here.
    private final Map<Member, WeakReference<Member>> interned = new WeakHashMap<>();

    @Override
    @SuppressWarnings("unchecked") // T is Member
    public <T> T intern(T value) {
        if (!(value instanceof Member member)) return value;
        WeakReference<Member> reference = interned.get(member);
        Member cached = reference == null ? null : reference.get();
        if (cached != null) return (T) cached;
        interned.put(member, new WeakReference<>(member));
        return value;
    }
}
