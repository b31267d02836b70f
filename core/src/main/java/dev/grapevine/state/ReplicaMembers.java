package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.internal.Interner;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.protocol.MemberSnapshot.Change;
import dev.grapevine.protocol.SortedList;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The member list as replicated state sees it, and which origins belong to running processes. */
final class ReplicaMembers {
    // Documented for replicatedToAll: failures this close together may be one partition.
    private static final long SETTLE_NANOS = 20_000_000_000L;

    /** The shared origin of a member's process. */
    private record Writer(long hash, String name) {
        static Writer of(Member member) {
            return new Writer(writerHash(member), member.name());
        }
    }

    Interner interner = Interner.NONE;

    private final SortedList<Member> byName = new SortedList<>(Comparator.comparing(Member::name));
    private final SortedList<Member> live = new SortedList<>(Comparator.comparing(Member::name));
    private final SortedList<Writer> byWriter = new SortedList<>(Comparator.comparingLong(Writer::hash));
    private MemberSnapshot snapshot = MemberSnapshot.EMPTY;
    private long liveHash;
    private int suspects;

    private int peakLive; // the most members that were live at once, less those that have left since
    private int lastLive;
    private long lastLiveSinceNanos;
    private long staleUntilNanos = Long.MIN_VALUE;

    boolean isCurrent(MemberSnapshot latest) {
        return latest == snapshot;
    }

    /** Updates the list and returns what changed. This node, {@code self}, counts as live even while it is leaving. */
    List<Change> update(MemberSnapshot latest, Member self) {
        List<Change> changes = new ArrayList<>(latest.changesSince(snapshot));
        snapshot = latest;
        changes.removeIf(change -> hasName(change.before(), self.name()) || hasName(change.after(), self.name()));
        Member selfBefore = get(self.name());
        Member selfAfter = self.isLive() ? self : self.withStatus(Status.ALIVE, self.incarnation());
        if (!selfAfter.equals(selfBefore)) changes.add(new Change(selfBefore, selfAfter));
        for (Change change : changes) apply(change.before(), change.after());

        return changes;
    }

    private static boolean hasName(@Nullable Member member, String name) {
        return member != null && member.name().equals(name);
    }

    private void apply(@Nullable Member before, @Nullable Member after) {
        replace(byName, before, after);
        replace(
                live,
                before != null && before.isLive() ? before : null,
                after != null && after.isLive() ? after : null);
        if (before != null) count(before, -1);
        if (after != null) count(after, 1);
        if (before != null && after != null && before.generation() == after.generation()) return;
        if (before != null) byWriter.remove(Writer.of(before));
        if (after != null) byWriter.add(interner.intern(Writer.of(after)));
    }

    private static void replace(SortedList<Member> list, @Nullable Member before, @Nullable Member after) {
        if (before != null && after != null) list.replace(after);
        else if (before != null) list.remove(before);
        else if (after != null) list.add(after);
    }

    private void count(Member member, int sign) {
        if (member.isLive()) liveHash += sign * writerHash(member);
        if (member.status() == Status.SUSPECT) suspects += sign;
    }

    private static long writerHash(Member member) {
        return Origin.hash(member.name(), member.generation(), true);
    }

    /** Tracks the number of live members. Unlike {@link #update}, this sees every input. */
    void onLiveCount(int live, boolean oneHasLeft, long nowNanos) {
        if (live != lastLive) {
            peakLive = settledSize(nowNanos);
            lastLive = live;
            lastLiveSinceNanos = nowNanos;
        }
        int counted = nowNanos < staleUntilNanos ? Math.min(live, peakLive) : live;
        peakLive = Math.max(counted, oneHasLeft ? peakLive - 1 : peakLive);
    }

    /**
     * Notes the end of a pause. Until this node has probed them, it lists members that came and went meanwhile beside
     * their successors, and that count must not become the peak.
     */
    void onResume(long pauseNanos, long nowNanos) {
        staleUntilNanos = Math.max(staleUntilNanos, nowNanos + Math.min(pauseNanos, SETTLE_NANOS));
    }

    /** Returns the size of a quorum. Failed members count, so that a minority partition has none, until they are gone for good. */
    int quorum() {
        return byName.asList().size() / 2 + 1;
    }

    /**
     * Returns how many members must be live for this node to assume that it is not in a minority partition. Failed
     * members stop counting as others take their places, so unlike quorums two such sets need not intersect.
     */
    int minLive() {
        return majorityOf(peakLive, quorum());
    }

    /** Returns what {@link #minLive} becomes if a member fails now. The caller counts the known ones, since {@link #update} is lazy. */
    int nextMinLive(int known, long nowNanos) {
        return majorityOf(settledSize(nowNanos), known / 2 + 1);
    }

    private static int majorityOf(int size, int quorum) {
        return Math.min(quorum, Math.max(2, size / 2 + 1));
    }

    /** A majority that has lasted is the cluster's new size: a partition takes its members all at once. */
    private int settledSize(long nowNanos) {
        return nowNanos - lastLiveSinceNanos >= SETTLE_NANOS && lastLive > peakLive / 2 ? lastLive : peakLive;
    }

    /** Returns the names of the failed members. */
    List<String> unreachable() {
        return byName.asList().stream()
                .filter(member -> !member.isLive())
                .map(Member::name)
                .toList();
    }

    /** Returns the live and the failed members. */
    List<Member> all() {
        return byName.asList();
    }

    /** Returns the current records of the live members, in the order of the {@link #liveView}. */
    List<Member> live() {
        return live.asList();
    }

    /** Returns the number of members that are live and not suspect. */
    int aliveCount() {
        return live.asList().size() - suspects;
    }

    /** Returns a hash of the names and generations of the live members. */
    long liveHash() {
        return liveHash;
    }

    /** Returns a copy of the live members; {@code self} is this node's name. */
    LiveView liveView(String self) {
        return new LiveView(
                live.asList(), live.lowerBound(member -> member.name().compareTo(self)), liveHash);
    }

    @Nullable
    Member get(String name) {
        int index = byName.indexOf(member -> member.name().compareTo(name));
        return index < 0 ? null : byName.asList().get(index);
    }

    /** Returns the member whose current process has this shared origin; null if there is none. */
    @Nullable
    Member writer(Origin shared) {
        int index = byWriter.indexOf(writer -> Long.compare(writer.hash, shared.hash()));
        return index < 0 ? null : get(byWriter.asList().get(index).name);
    }

    /** Returns the addresses of the live members, excluding this node. */
    List<Address> livePeers() {
        return snapshot.livePeers();
    }

    /** Returns whether the origin is shared, or is the node state of a member's current process. */
    boolean accepts(Origin origin) {
        if (origin.shared()) return true;
        Member member = get(origin.node());
        return member != null && member.generation() == origin.runId();
    }

    /** Returns whether the origin is the node state of a member that has failed. */
    boolean isOfFailedMember(Origin origin) {
        Member member = origin.shared() ? null : get(origin.node());
        return member != null && !member.isLive();
    }

    /** Returns an equal origin whose name is the member's string, so that a node keeps each name only once. */
    Origin withSharedName(Origin origin) {
        Member member = origin.shared() ? null : get(origin.node());
        return member == null ? origin : new Origin(member.name(), origin.runId(), false);
    }

    /**
     * Returns whether an origin's process has ended, because its node is gone or restarted. A failed node may
     * return.
     */
    boolean hasEnded(Origin origin) {
        if (origin.shared()) return writer(origin) == null;
        Member member = get(origin.node());
        return member == null || member.generation() > origin.runId();
    }
}
