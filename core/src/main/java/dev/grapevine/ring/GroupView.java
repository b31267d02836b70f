package dev.grapevine.ring;

import dev.grapevine.protocol.MemberTree;
import java.util.List;

/**
 * The configuration of a <em>group's</em> ring, on which locks, jobs and rate limits are built. All members see the same
 * members and owners in one epoch, and whoever is not among them has no lease from an earlier one.
 *
 * @param members all that may hold a lease, sorted; empty unless this process is one of them
 * @param tree of the members
 * @param voters the members that vote
 * @param absentVoters the voters that are no members, since they have lost their entries
 * @param session identifies this node's lease for as long as that has had no gap; 0 without a lease
 * @param revokedSession a session that has ended because this node has dropped the ring's tag. The node stays a member until a
 *     {@link RingCommand.SessionReleased} confirms it; 0 for none
 * @param lacksTag whether this node stays out of the group for that reason, and not through a fault
 * @param hasSuccessor whether this node gives up its keys while a live node is willing to take some, which need not be a
 *     member yet
 */
public record GroupView(
        long epoch,
        List<String> members,
        MemberTree tree,
        OwnerTable owners,
        List<String> voters,
        List<String> absentVoters,
        long session,
        long revokedSession,
        boolean lacksTag,
        boolean hasSuccessor) {
    /** What the name of a group's ring begins with. */
    public static final String RING_PREFIX = "grapevine/group/";

    /** The least distance between two epochs of such a ring, which leaves room for the fencing tokens of locks. */
    public static final int EPOCH_STEP = 1 << 9;

    /** The view of a node that knows no configuration. */
    public static final GroupView NONE =
            new GroupView(0, List.of(), MemberTree.EMPTY, OwnerTable.EMPTY, List.of(), List.of(), 0, 0, false, false);

    /** Returns whether a majority of the voters are members. Any two such epochs with the same voters share a member. */
    public boolean hasMajority() {
        return voters.size() > absentVoters.size();
    }

    /** Returns this view after the lease has ended. */
    public GroupView withoutSession() {
        return new GroupView(
                epoch, members, tree, owners, voters, absentVoters, 0, revokedSession, lacksTag, hasSuccessor);
    }

    /** Returns this view while the holders of that session are stopping. */
    GroupView revoking(long ended) {
        return new GroupView(epoch, members, tree, owners, voters, absentVoters, 0, ended, lacksTag, hasSuccessor);
    }

    GroupView withoutTag() {
        return new GroupView(
                epoch, members, tree, owners, voters, absentVoters, session, revokedSession, true, hasSuccessor);
    }

    GroupView withSuccessor() {
        return new GroupView(
                epoch, members, tree, owners, voters, absentVoters, session, revokedSession, lacksTag, true);
    }
}
