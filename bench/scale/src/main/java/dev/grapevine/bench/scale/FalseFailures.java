package dev.grapevine.bench.scale;

import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import java.util.BitSet;

/**
 * Counts the running members that another lists as failed although it could reach them throughout. It makes no
 * difference whether that one timed them out itself or was told so.
 */
final class FalseFailures {
    private final Fleet fleet;
    private final BitSet accused = new BitSet();
    private final BitSet partitioned = new BitSet();

    FalseFailures(Fleet fleet) {
        this.fleet = fleet;
        fleet.onEachProcess((node, member) -> node.onMember(change -> onChange(member, change)));
    }

    /** Excuses, from now on, failures between these members and the others. */
    void onPartition(int... side) {
        for (int member : side) partitioned.set(member);
    }

    private void onChange(int observer, MemberChanged change) {
        if (change.kind() != Kind.FAILED) return;
        int member = Fleet.indexOf(change.member().name());
        boolean isRunning = change.member().generation() >= fleet.generation(member);
        if (isRunning && partitioned.get(member) == partitioned.get(observer)) accused.set(member);
    }

    /** Returns the count since the last call. */
    int take() {
        int count = accused.cardinality();
        accused.clear();
        return count;
    }
}
