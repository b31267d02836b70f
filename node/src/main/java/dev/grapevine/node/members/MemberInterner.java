package dev.grapevine.node.members;

import dev.grapevine.internal.Interner;
import dev.grapevine.membership.Member;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.Map;

/**
 * Interns {@link Member} objects across the nodes of one event loop, so that N nodes do not keep N copies. It keeps one
 * member per hash, since a peer can send any number with the same hash, and each lookup would compare them all.
 */
public final class MemberInterner implements Interner {
    // Weak, or every pod that ever lived would stay here.
    private static final class Entry extends WeakReference<Member> {
        final int hash;

        Entry(Member member, ReferenceQueue<Member> queue) {
            super(member, queue);
            hash = member.hashCode();
        }
    }

    private final Map<Integer, Entry> byHash = new HashMap<>();
    private final ReferenceQueue<Member> collected = new ReferenceQueue<>();

    @Override
    @SuppressWarnings("unchecked") // T is Member
    public <T> T intern(T value) {
        if (!(value instanceof Member member)) return value;
        while (collected.poll() instanceof Entry gone) byHash.remove(gone.hash, gone);
        Entry entry = byHash.get(member.hashCode());
        Member cached = entry == null ? null : entry.get();
        if (cached != null && cached.equals(member)) return (T) cached;
        byHash.put(member.hashCode(), new Entry(member, collected));
        return value;
    }
}
