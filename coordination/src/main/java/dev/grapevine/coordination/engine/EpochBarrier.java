package dev.grapevine.coordination.engine;

import dev.grapevine.protocol.MemberTree;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tells an owner when it has all that the members hand over at the start of an epoch. One instance serves one epoch.
 *
 * <p>In a small group an owner asks each member. In a large one that would take N² messages, so the set of members whose
 * hand-over has been acked travels up and down the tree. A silent parent needs no way around it: all must wait for it anyway.
 */
final class EpochBarrier {
    /** How often an incomplete set is passed on, which only serves to name who is missing. */
    private static final long HOP_NANOS = 250_000_000;

    private final Group group;
    private final MemberTree tree;
    private final MemberTree.@Nullable Node self; // null in a small group
    private final BitSet arrived = new BitSet(); // by position
    private int count; // of those
    private long hopNanos = Long.MAX_VALUE;
    private long wantedNanos = Long.MAX_VALUE;
    private boolean hasReported;

    EpochBarrier(Group group) {
        this.group = group;
        tree = group.view.tree();
        self = tree.isFlat() ? null : tree.node(group.self);
    }

    boolean isComplete() {
        return count == tree.size();
    }

    /** Returns whether this node may decide about its keys. An owner that never calls this asks nobody. */
    boolean ensureComplete() {
        if (wantedNanos == Long.MAX_VALUE) {
            wantedNanos = group.nowNanos;
            if (self == null) for (String member : group.view.members()) group.send(member, new GroupMessage.Sync());
        }
        return isComplete();
    }

    /** Returns whether this was the last member. */
    boolean onSynced(String member) {
        if (self == null) arrived.set(tree.position(member));
        return recount() && isComplete();
    }

    /** Returns whether these were the last members. */
    boolean onHandedOver(BitSet members) {
        if (self == null || members.length() > tree.size()) return false;
        arrived.or(members);
        if (!recount()) return false;
        hopNanos = isComplete() ? Long.MAX_VALUE : Math.min(hopNanos, group.nowNanos + HOP_NANOS);
        if (!hasReported && arrived.nextClearBit(self.position()) >= self.end()) {
            hasReported = true;
            tell(above(self));
        }
        if (isComplete()) tell(self.children());
        return isComplete();
    }

    /** Returns whether more have arrived. */
    private boolean recount() {
        int before = count;
        count = arrived.cardinality();
        return count > before;
    }

    /** The members at the top have no parent, and tell each other. */
    private List<String> above(MemberTree.Node node) {
        return node.depth() == 0 ? tree.top() : List.of(node.parent());
    }

    private void tell(List<String> members) {
        GroupMessage message = new GroupMessage.HandedOver((BitSet) arrived.clone());
        for (String member : members) group.send(member, message);
    }

    void advance() {
        if (self == null || group.nowNanos < hopNanos) return;
        hopNanos = Long.MAX_VALUE;
        tell(above(self));
        tell(self.children());
    }

    long nextDeadlineNanos() {
        return hopNanos;
    }

    /** Returns for how long this node has waited. */
    long waitedNanos() {
        return isComplete() ? 0 : Math.max(0, group.nowNanos - wantedNanos);
    }

    /** Returns the members that this node waits for, but not those that are hidden behind them. */
    List<String> missing() {
        for (MemberTree.Node node = self; node != null && node.depth() > 0; node = tree.node(node.parent()))
            if (!arrived.get(tree.position(node.parent()))) return List.of(node.parent());
        List<String> missing = new ArrayList<>();
        for (int at = arrived.nextClearBit(0); at < tree.size(); at = arrived.nextClearBit(tree.end(at)))
            missing.add(tree.peer(at).name());
        return missing;
    }
}
