package dev.grapevine.ring;

import dev.grapevine.core.Event;
import dev.grapevine.internal.Invariant;
import dev.grapevine.internal.OpenRing;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.ring.OwnershipStrategy.Goal;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A ring that this node has opened: follows the member list, runs the {@link OwnershipStrategy} and publishes its outcome. */
final class RingInstance {
    /** Reading takes O(N) time, so a burst of changes is read at once. A choice between CPU time and delay. */
    private static final long READ_NANOS_PER_MEMBER = 250_000;

    /** @param needsOperator false if the ring works as it should all the same */
    private record Warning(String text, boolean needsOperator) {}

    final Holdings holdings = new Holdings();
    final OwnershipStrategy ownership;

    private final String name;
    private final FlapDamping damping;
    private final RingSettings settings;
    private RingMembers members = RingMembers.NONE;
    private @Nullable Warning warning; // about the members
    private boolean needsSize = true;
    private MemberSnapshot listed = MemberSnapshot.EMPTY; // what members was read from
    private boolean membersChanged = true;
    private long readNanos;
    private @Nullable Member self; // the record that the goal was derived from
    private Goal goal = new Goal(OwnershipStrategy.ABSENT, 0);
    private boolean hasTag;
    private boolean isLeaving;
    private boolean isSuppressed;
    private boolean isUnsteady;
    private boolean isDraining;
    private long revokedSession; // whose holders the group still waits for; 0 for none
    private GroupView publishedGroup = GroupView.NONE;
    private RingEvent.@Nullable Changed published;
    private Deadline publishedUntil = Deadline.PAST;

    RingInstance(String name, RingSettings settings, RingContext context) {
        this.name = name;
        this.settings = settings;
        damping = new FlapDamping(settings.expected() > 0);
        ownership = settings.expected() > 0
                ? new LeaseOwnership(settings, holdings, context)
                : new ClaimOwnership(holdings);
    }

    String name() {
        return name;
    }

    RingView view() {
        return ownership.view(name);
    }

    void leave() {
        isLeaving = true;
        self = null;
    }

    void drain() {
        isDraining = true;
        self = null;
    }

    void onSessionReleased(long session) {
        if (session != revokedSession) return;
        revokedSession = 0;
        self = null;
        onAnnouncement();
    }

    boolean isGroup() {
        return name.startsWith(GroupView.RING_PREFIX);
    }

    boolean hasLeft() {
        return isLeaving && ownership.hasWithdrawn() && holdings.isReleased();
    }

    void onMemberChanged(MemberChanged change) {
        Member before = change.before();
        // Without a quorum a suspect counts like any live member, and a partition makes thousands.
        membersChanged |= settings.expected() > 0
                || change.kind() != MembershipEvent.Kind.SUSPECTED
                || before == null
                || before.incarnation() != change.member().incarnation();
        ownership.onMemberChanged(change);
    }

    void onPause(long pauseNanos, long nowNanos) {
        damping.onPause(pauseNanos, nowNanos);
    }

    /** Notes that this node's own record is about to change. */
    void onAnnouncement() {
        membersChanged = true;
        readNanos = 0;
    }

    @SuppressWarnings("ReferenceEquality") // the same instance means that nothing changed
    void advance(RingContext context, Consumer<Event> events) {
        boolean wasSuppressed = isSuppressed;
        if (wasSuppressed && context.nowNanos() >= nextReadNanos()) read(context); // the others may no longer suffice
        isSuppressed = damping.isSuppressed(ownership, holdings, members, context);
        isUnsteady = damping.isUnsteady(context.nowNanos());
        if (self != context.node().self() || isSuppressed != wasSuppressed) {
            self = context.node().self();
            hasTag = settings.includes(self);
            if (!hasTag && publishedGroup.session() != 0) {
                revokedSession = publishedGroup.session();
                ownership.endSession();
            }
            // As in a graceful leave, the entry keeps the next holders waiting until those of this node have stopped.
            boolean takesPart = revokedSession != 0 || !isLeaving && hasTag;
            int weight = isSuppressed || isDraining || revokedSession != 0 ? 0 : RingMembers.weight(self);
            goal = new Goal(takesPart ? weight : OwnershipStrategy.ABSENT, settings.expected());
            onAnnouncement();
        }
        membersChanged |= needsSize != ownership.needsSize();
        // A member that had failed before this node heard of it causes no event, but may be running the ring.
        membersChanged |= ownership.obstacle() != null && context.node().snapshot() != listed;
        if (context.nowNanos() >= nextReadNanos()) read(context);
        ownership.advance(goal, members, context);
        // First, so that a renewal never seems to continue a session that has ended.
        if (isGroup()) publishGroup(context.selfName(), events);
        publish(events);
    }

    private void publishGroup(String selfName, Consumer<Event> events) {
        GroupView view = ownership.groupView();
        if (revokedSession != 0) {
            if (view.session() == 0) onSessionReleased(revokedSession); // nobody waits for a node that is cut off
            view = view.revoking(revokedSession);
        }
        if (!hasTag) view = view.withoutTag();
        if (isDraining && members.live().stream().anyMatch(live -> isSuccessor(live, selfName)))
            view = view.withSuccessor();
        if (!view.equals(publishedGroup)) events.accept(new RingEvent.GroupChanged(name, view));
        publishedGroup = view;
    }

    /** A member that is unsteady, as in its initial sync, has the weight 0 only while others own the keys. */
    private static boolean isSuccessor(RingMembers.Live live, String selfName) {
        return !live.name().equals(selfName)
                && (live.ring().weight() > 0 || live.ring().isUnsteady());
    }

    private long nextReadNanos() {
        return membersChanged ? readNanos : Long.MAX_VALUE;
    }

    private void read(RingContext context) {
        membersChanged = false;
        readNanos = context.nowNanos() + context.node().liveMembers() * READ_NANOS_PER_MEMBER;
        MemberSnapshot before = listed;
        listed = context.node().freshSnapshot();
        members = members.with(
                context.ringId(),
                changedNames(before, listed),
                context.node()::member,
                context.node().interner());
        needsSize = ownership.needsSize();
        warning = warningAboutMembers();
    }

    private @Nullable Warning warningAboutMembers() {
        if (isSuppressed && !damping.isStarting())
            return new Warning(
                    "gives this node no keys for now, because it is often unresponsive: look for pauses and packet loss",
                    false);
        if (members.misconfiguration(settings.expected(), needsSize) instanceof String text)
            return new Warning(text, true);
        boolean hasOwners = isDraining
                || isSuppressed
                || goal.weight() > 0
                || members.live().stream().anyMatch(member -> member.ring().weight() > 0);
        if (!hasOwners) return new Warning("has no owners: no live member has its tag and a weight above 0", true);
        if (settings.expected() == 0 && !members.failed().isEmpty())
            return new Warning(
                    "is not exclusive, so keys have a second owner if one of these failed members is only partitioned: "
                            + RingMembers.list(members.failed()),
                    false);
        return null;
    }

    /** Events do not cover every change. */
    private static SortedSet<String> changedNames(MemberSnapshot before, MemberSnapshot after) {
        SortedSet<String> names = new TreeSet<>();
        for (MemberSnapshot.Change change : after.changesSince(before))
            names.add(
                    Objects.requireNonNullElse(change.after(), change.before()).name());
        return names;
    }

    private void publish(Consumer<Event> events) {
        // A harmless warning, which may last for days, must not hide a fault.
        Warning shown = (warning == null || !warning.needsOperator) && ownership.warning() instanceof String text
                ? new Warning(text, true)
                : warning;
        RingEvent.Changed state = new RingEvent.Changed(
                name,
                ownership.owners(),
                holdings.owned(),
                holdings.revocation(),
                ownership.isStable(),
                hasLeft()
                        ? "this node has left"
                        : ownership.obstacle() instanceof Obstacle obstacle ? obstacle.text() : "",
                shown == null ? "" : shown.text,
                shown == null || shown.needsOperator,
                Objects.toString(ownership.arbiterFailure(), ""));
        Invariant.check(
                published == null || state.revocation() >= published.revocation(),
                "revocations are published in order");
        Invariant.check(!hasLeft() || holdings.slots().isEmpty(), "a member that has left a ring holds no slots");
        Deadline until = hasLeft() ? Deadline.PAST : ownership.validUntil();
        // Other threads read between the two events, so a renewal must never seem to cover slots that were revoked.
        boolean isRevocation = published != null && published.revocation() != state.revocation();
        if (isRevocation) events.accept(state);
        if (!until.equals(publishedUntil)) events.accept(new RingEvent.Renewed(name, until));
        if (!isRevocation && !state.equals(published)) events.accept(state);
        published = state;
        publishedUntil = until;
    }

    /** Returns the entry for this node's member record; null if it does not take part. */
    @Nullable
    OpenRing announcement(long id) {
        int weight = ownership.announcedWeight();
        return weight == OwnershipStrategy.ABSENT ? null : new OpenRing(id, settings.expected(), weight, isUnsteady);
    }

    long nextDeadlineNanos() {
        return Math.min(ownership.nextDeadlineNanos(), nextReadNanos());
    }
}
