package dev.grapevine.coordination.engine;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.protocol.Convergecast;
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
 *
 * <p>Members without a majority of the voters may all have missed a reservation, so their barrier never completes.
 */
final class EpochBarrier {
    /** How often an incomplete set is passed on, which only serves to name who is missing. */
    private static final long HOP_NANOS = 250_000_000;

    private final Group group;
    private final MemberTree tree;
    private final List<String> awaitedVoters;
    private final MemberTree.@Nullable Node self; // null in a small group
    private final Convergecast arrivals;
    private long wantedNanos = Long.MAX_VALUE;
    private boolean hasReported;

    EpochBarrier(Group group) {
        this.group = group;
        tree = group.view.tree();
        awaitedVoters = group.awaitedVoters();
        self = tree.isFlat() ? null : tree.node(group.self);
        arrivals = new Convergecast(tree.all(), HOP_NANOS);
    }

    boolean isComplete() {
        return arrivals.isComplete() && awaitedVoters.isEmpty();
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
        return self == null && arrivals.add(tree.subtree(tree.position(member)), group.nowNanos) && isComplete();
    }

    /** Returns whether these were the last members. */
    boolean onHandedOver(BitSet members) {
        if (self == null || members.length() > tree.size() || !arrivals.add(members, group.nowNanos)) return false;
        if (!hasReported && !arrivals.awaited().intersects(self.subtree())) {
            CoverageProbe.BARRIER_ALONG_TREE.hit();
            hasReported = true;
            tell(above(self));
        }
        advance();
        return isComplete();
    }

    /** The members at the top have no parent, and tell each other. */
    private List<String> above(MemberTree.Node node) {
        return node.depth() == 0 ? tree.top() : List.of(node.parent());
    }

    private void tell(List<String> members) {
        GroupMessage message = new GroupMessage.HandedOver(arrivals.reported());
        for (String member : members) group.send(member, message);
    }

    void advance() {
        if (!arrivals.pollDue(group.nowNanos) || self == null) return;
        if (!isComplete()) tell(above(self));
        tell(self.children());
    }

    long nextDeadlineNanos() {
        return arrivals.nextDeadlineNanos();
    }

    /** Returns for how long this node has waited. */
    long waitedNanos() {
        return isComplete() ? 0 : Math.max(0, group.nowNanos - wantedNanos);
    }

    /** Returns the members that this node waits for, but not those that are hidden behind them. */
    List<String> missing() {
        for (MemberTree.Node node = self; node != null && node.depth() > 0; node = tree.node(node.parent()))
            if (arrivals.awaited().get(tree.position(node.parent()))) return List.of(node.parent());
        List<String> missing = new ArrayList<>(awaitedVoters);
        BitSet awaited = arrivals.awaited();
        for (int at; (at = awaited.nextSetBit(0)) >= 0; awaited.andNot(tree.subtree(at)))
            missing.add(tree.peer(at).name());
        return missing;
    }
}
