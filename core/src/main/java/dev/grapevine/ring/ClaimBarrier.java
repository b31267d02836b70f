package dev.grapevine.ring;

import dev.grapevine.core.Limit;
import dev.grapevine.protocol.SpanningTree;
import dev.grapevine.ring.RingMessage.Agreed;
import dev.grapevine.ring.RingMessage.Ready;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds out that all members of a large ring list the same members, and have released what those outrank them in. That
 * stands for a grant from each of them to each that enters, at two packets per member however many enter.
 *
 * <p>The members form a {@link SpanningTree} in the order of their names. Each sends {@link Ready} to its parent once it and its children
 * are ready. Then {@link Agreed} travels down from the root.
 *
 * <p>This is no {@link dev.grapevine.protocol.Convergecast}, which needs a list that the members share already. Here each
 * derives its own, and a report must be kept until its receiver has the same: otherwise each level would wait for a retry.
 */
final class ClaimBarrier {
    // So that a lost report is repeated before claims take over.
    private static final long RETRY_NANOS = ClaimOwnership.SETTLE_NANOS / 2;

    private final Map<String, Ready> reports = new HashMap<>(); // the last of each child; the order does not matter
    private RingMembers members = RingMembers.NONE;
    private @Nullable Agreed agreed; // for these members or more
    private SpanningTree.@Nullable Links<RingMembers.Live> links; // for these members; null until they are needed
    private long reportNanos;
    private long lastRetryNanos;

    /** In smaller rings, direct claims cost as little and are faster. */
    static boolean isNeeded(RingMembers members, RingContext context) {
        return context.limits()
                .isExceeded(Limit.DIRECT_CLAIM_MEMBERS, members.live().size());
    }

    /** Returns how long a round may take in a ring of this size. */
    static long patienceNanos(int members) {
        return ClaimOwnership.SETTLE_NANOS + members * ClaimOwnership.RETRY_NANOS_PER_MEMBER;
    }

    /** Returns the result for the members of the last {@link #advance}; null if there is none yet. */
    @Nullable
    Agreed agreed() {
        return agreed;
    }

    void onMessage(RingMessage.Body message, RingContext context) {
        if (message instanceof Ready ready && context.node().member(ready.member()) != null) {
            reports.put(ready.member(), ready);
            if (agreed != null && agreed.versionHash() == ready.versionHash()) context.send(ready.member(), agreed);
        }
        if (message instanceof Agreed result && agreed == null && result.versionHash() == members.versionHash())
            announce(result, context);
    }

    /**
     * Reports once this node and its subtree are ready.
     *
     * @param isReleased whether this node has released what others of {@code current} outrank it in
     * @param isEstablished whether it owns its keys
     */
    void advance(RingMembers current, boolean isReleased, boolean isEstablished, RingContext context) {
        long now = context.nowNanos();
        if (current.versionHash() != members.versionHash()) {
            if (agreed != null && !current.isSubsetOf(members)) agreed = null; // grants outlast a departure
            links = null;
            reportNanos = now;
            lastRetryNanos = now + patienceNanos(current.live().size());
        }
        members = current;
        if (agreed != null || !isReleased || now < reportNanos || !isNeeded(members, context)) return;
        if (members.indexOf(context.selfName()) < 0) return;
        boolean hasEstablished = isEstablished;
        for (RingMembers.Live child : links(context).children()) {
            Ready ready = reports.get(child.name());
            if (ready == null || ready.versionHash() != members.versionHash()) return;
            hasEstablished |= ready.hasEstablished();
        }
        reportNanos = now < lastRetryNanos ? now + RETRY_NANOS : Long.MAX_VALUE;
        RingMembers.Live parent = links(context).parent();
        if (parent == null) announce(new Agreed(members.versionHash(), hasEstablished), context);
        else context.send(parent.name(), new Ready(context.selfName(), members.versionHash(), hasEstablished));
    }

    private void announce(Agreed result, RingContext context) {
        agreed = result;
        for (RingMembers.Live child : links(context).children()) context.send(child.name(), result);
    }

    private SpanningTree.Links<RingMembers.Live> links(RingContext context) {
        if (links == null) {
            links = new SpanningTree<>(
                            RingMembers.Live::member, context.limits().get(Limit.TREE_FANOUT), 0)
                    .linksOf(context.selfName(), members.live());
            // A report for the next list may come before this node has that list. Its sender repeats it.
            reports.keySet()
                    .retainAll(links.children().stream()
                            .map(RingMembers.Live::name)
                            .toList());
        }
        return links;
    }
}
