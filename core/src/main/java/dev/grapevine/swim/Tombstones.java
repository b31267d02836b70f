package dev.grapevine.swim;

import dev.grapevine.core.Limit;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Tags;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The last records of members that have left and are no longer in the table, for the nodes that have missed their leave. */
final class Tombstones {
    // A choice: a day covers a host that is suspended overnight, and reaps nobody meanwhile.
    private static final long MIN_LIFETIME_NANOS = 86_400_000_000_000L;

    private record Tombstone(Member member, long sinceNanos) {}

    private final MembershipContext context;
    private final LinkedHashMap<String, Tombstone> byName = new LinkedHashMap<>(); // oldest first

    Tombstones(MembershipContext context) {
        this.context = context;
    }

    void add(Member left) {
        Member bare = left.withTags(Tags.NONE, left.incarnation()).withRings(List.of());
        byName.putLast(left.name(), new Tombstone(bare, context.nowNanos));
        if (context.limits.isExceeded(Limit.REAPED_MEMBERS, byName.size())) byName.pollFirstEntry();
    }

    @Nullable
    Member get(String name) {
        Tombstone tombstone = byName.get(name);
        return tombstone == null ? null : tombstone.member;
    }

    /** Returns those whose names have not come back into the table. */
    List<Member> members() {
        return byName.values().stream()
                .map(Tombstone::member)
                .filter(left -> context.table.row(left.name()) < 0)
                .toList();
    }

    /** Forgets the members that even a node behind a partition has reaped by now. */
    void expire() {
        long beforeNanos = context.nowNanos - Math.max(MIN_LIFETIME_NANOS, context.settings.reapFailedAfterNanos());
        while (!byName.isEmpty() && byName.firstEntry().getValue().sinceNanos < beforeNanos)
            context.table.addresses.forget(byName.pollFirstEntry().getValue().member);
    }
}
