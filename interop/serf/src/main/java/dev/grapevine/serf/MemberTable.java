package dev.grapevine.serf;

import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Status;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.types.NodeAddress;
import dev.grapevine.serf.types.Versions;
import dev.grapevine.serf.wire.SerfMessage;
import dev.grapevine.serf.wire.TagCodec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serf's view of the members: memberlist's node states combined with join and leave intents. Source: hashicorp/serf,
 * serf/serf.go, handleNodeJoin to handleNodeJoinIntent.
 */
final class MemberTable {
    /** Limit on buffered intents about unknown members. */
    private static final int MAX_INTENTS = 8192;

    private static final long RECENT_INTENT_NANOS = 300_000_000_000L;

    /** Extra time that a leave may take beyond its timeouts. */
    private static final long GRACE_NANOS = 30_000_000_000L;

    static final class Entry {
        final String name;
        NodeAddress address;
        Map<String, String> tags;
        Versions versions;
        MemberStatus status = MemberStatus.ALIVE;
        long statusLTime;
        long incarnation;
        long leaveNanos;
        long leavingSinceNanos;
        boolean rejoining; // left, then sent a join intent, but is not alive in memberlist yet

        Entry(String name, NodeAddress address, Map<String, String> tags, Versions versions) {
            this.name = name;
            this.address = address;
            this.tags = tags;
            this.versions = versions;
        }

        SerfMember snapshot() {
            return new SerfMember(name, address, tags, status, versions, statusLTime);
        }

        boolean isGone() {
            return status == MemberStatus.FAILED || status == MemberStatus.LEFT;
        }
    }

    private record Intent(boolean leave, long lTime, long atNanos) {}

    private final SerfContext context;
    private final Map<String, Entry> members = new LinkedHashMap<>();
    private final Map<String, Intent> intents = new LinkedHashMap<>();
    private final Map<String, Long> pruning = new LinkedHashMap<>();

    MemberTable(SerfContext context) {
        this.context = context;
    }

    @Nullable
    Entry get(String name) {
        return members.get(name);
    }

    Collection<Entry> all() {
        return members.values();
    }

    int size() {
        return members.size();
    }

    int count(MemberStatus status) {
        int count = 0;
        for (Entry entry : members.values()) if (entry.status == status) count++;
        return count;
    }

    List<SerfMember> snapshots() {
        List<SerfMember> list = new ArrayList<>(members.size());
        for (Entry entry : members.values()) list.add(entry.snapshot());
        return list;
    }

    /** Whether the member is alive and is not the local node. */
    boolean isAlivePeer(String name) {
        Entry entry = members.get(name);
        return entry != null && entry.status == MemberStatus.ALIVE && !context.isSelf(name);
    }

    Stream<Entry> alivePeers() {
        return members.values().stream().filter(entry -> isAlivePeer(entry.name));
    }

    boolean hasOthersAlive() {
        return alivePeers().findAny().isPresent();
    }

    private void emit(SerfEvent.MemberEventType change, Entry entry, Evidence evidence) {
        emit(change, "", entry, evidence);
    }

    /** Publishes a change and logs it as Serf does; {@code suffix} marks a change forced by an operator. */
    private void emit(SerfEvent.MemberEventType change, String suffix, Entry entry, Evidence evidence) {
        context.snapshotter.onMember(change, entry);
        boolean logAddress = !suffix.isEmpty()
                || change != SerfEvent.MemberEventType.UPDATE && change != SerfEvent.MemberEventType.REAP;
        context.info("EventMember" + change.logName() + suffix + ": " + entry.name
                + (logAddress ? " " + entry.address.address().host() : ""));
        context.coalescer.onMemberEvent(change, new SerfEvent.MemberChange(entry.snapshot(), evidence));
        if (change == SerfEvent.MemberEventType.LEAVE) context.joiner.onLeft(entry.name, entry.address.address());
        context.joiner.checkIsolation();
    }

    void onJoin(Node node) {
        Entry entry = members.get(node.name);
        if (entry == null) {
            entry = new Entry(node.name, node.address, TagCodec.decode(node.meta), node.versions);
            members.put(entry.name, entry);
            Intent intent = intents.remove(entry.name);
            if (intent != null) {
                entry.statusLTime = intent.lTime;
                if (intent.leave) {
                    entry.status = MemberStatus.LEAVING;
                    entry.leavingSinceNanos = context.now();
                }
            }
        } else {
            refresh(entry, node);
            entry.status = MemberStatus.ALIVE;
            entry.leaveNanos = 0;
            entry.rejoining = false;
        }
        emit(SerfEvent.MemberEventType.JOIN, entry, aliveEvidence(entry, node));
    }

    private Evidence aliveEvidence(Entry entry, Node node) {
        entry.incarnation = node.incarnation;
        return context.evidence(Status.ALIVE, entry.incarnation, entry.name, entry.name + " sent an alive message");
    }

    private Evidence leaveEvidence(Entry entry) {
        String reason = "leave intent at Lamport time " + entry.statusLTime;
        return context.evidence(Status.LEFT, entry.incarnation, entry.name, reason);
    }

    private static void refresh(Entry entry, Node node) {
        entry.address = node.address;
        entry.tags = TagCodec.decode(node.meta);
        entry.versions = node.versions;
    }

    void onUpdate(Node node) {
        Entry entry = members.get(node.name);
        if (entry == null) return;
        refresh(entry, node);
        emit(SerfEvent.MemberEventType.UPDATE, entry, aliveEvidence(entry, node));
    }

    void onLeave(Node node, Evidence evidence) {
        Entry entry = members.get(node.name);
        if (entry == null || entry.isGone()) return;
        entry.leaveNanos = context.now();
        entry.incarnation = evidence.incarnation();
        // A dead message from the member itself means a graceful leave, even if it overtook the intent. Serf reports a
        // failure here.
        if (entry.status == MemberStatus.LEAVING || evidence.source().equals(entry.name)) {
            entry.status = MemberStatus.LEFT;
            emit(SerfEvent.MemberEventType.LEAVE, entry, leaveEvidence(entry));
        } else {
            entry.status = MemberStatus.FAILED;
            emit(SerfEvent.MemberEventType.FAILED, entry, evidence);
        }
    }

    /**
     * Applies a leave intent and returns whether to rebroadcast it. {@code refute} runs if it wrongly names the local
     * node.
     */
    boolean onLeaveIntent(SerfMessage.Leave leave, boolean localLeaving, Runnable refute) {
        if (!LamportClock.isValid(leave.lTime())) return false;
        context.memberClock.witness(leave.lTime());
        Entry entry = members.get(leave.node());
        if (entry == null) return bufferIntent(leave.node(), true, leave.lTime());
        if (context.isSelf(leave.node()) && !localLeaving) {
            // Refute on a tie with our last intent too, since members keep whichever arrived first. Serf does not.
            if (leave.lTime() >= entry.statusLTime) refute.run();
            return false;
        }
        if (leave.prune() && leave.lTime() == entry.statusLTime && entry.isGone()) {
            // A member that learned of a force-leave by push/pull is one tick ahead of the node that forced it, so that
            // node's prune carries an already known Lamport time. Serf drops the prune and keeps the member for a day.
            prune(entry, leave.lTime());
            return true;
        }
        if (leave.lTime() <= entry.statusLTime) return false;
        entry.statusLTime = leave.lTime();
        entry.rejoining = false;
        if (entry.status == MemberStatus.ALIVE) {
            entry.status = MemberStatus.LEAVING;
            entry.leavingSinceNanos = context.now();
        } else if (entry.status == MemberStatus.FAILED) {
            entry.status = MemberStatus.LEFT;
            emit(SerfEvent.MemberEventType.LEAVE, " (forced)", entry, leaveEvidence(entry));
        }
        if (leave.prune()) prune(entry, leave.lTime());
        return true;
    }

    /** Applies a join intent and returns whether to rebroadcast it. */
    boolean onJoinIntent(SerfMessage.Join join) {
        if (!LamportClock.isValid(join.lTime())) return false;
        context.memberClock.witness(join.lTime());
        Entry entry = members.get(join.node());
        if (entry == null) return bufferIntent(join.node(), false, join.lTime());
        if (join.lTime() <= entry.statusLTime) return false;
        entry.statusLTime = join.lTime();
        if (entry.status == MemberStatus.LEAVING) entry.status = MemberStatus.ALIVE;
        entry.rejoining = entry.status == MemberStatus.LEFT;
        return true;
    }

    boolean isLeavingOrLeft(String name) {
        Entry entry = members.get(name);
        return entry != null && (entry.status == MemberStatus.LEFT || entry.status == MemberStatus.LEAVING);
    }

    /** Resets a leaving member to alive if it still responds long after it should have gone: the intent was stale. */
    private void expireStaleLeave(Entry entry) {
        if (entry.status != MemberStatus.LEAVING || context.isSelf(entry.name)) return;
        long leaveDuration = 2 * context.settings.broadcastTimeoutNanos + LeaveCoordinator.LEAVE_PROPAGATE_NANOS;
        if (context.now() - entry.leavingSinceNanos < leaveDuration + GRACE_NANOS) return;
        Node node = context.nodes.get(entry.name);
        if (node == null || node.state != PushPull.State.ALIVE) return;
        entry.status = MemberStatus.ALIVE;
        context.info(entry.name + " is still alive, ignoring its stale leave intent");
        context.joiner.checkIsolation();
    }

    private boolean bufferIntent(String name, boolean leave, long lTime) {
        Intent buffered = intents.get(name);
        if (buffered != null && lTime <= buffered.lTime) return false;
        if (leave) context.joiner.onLeft(name, null); // it may be known from the snapshot, or have been reaped
        intents.remove(name);
        intents.put(name, new Intent(leave, lTime, context.now()));
        if (intents.size() > MAX_INTENTS)
            intents.remove(intents.keySet().iterator().next());
        return true;
    }

    /**
     * Erases a member that is gone. Otherwise checks again after the time a leave takes. Serf blocks for that time and
     * then erases the member even if it is alive.
     */
    private void prune(Entry entry, long lTime) {
        if (entry.isGone()) {
            erase(entry, " (forced)", "pruned by an operator at Lamport time " + lTime);
            return;
        }
        pruning.put(entry.name, lTime);
        long delay = context.settings.broadcastTimeoutNanos + LeaveCoordinator.LEAVE_PROPAGATE_NANOS;
        context.timers.set(new Timer.Prune(entry.name), context.now() + delay);
    }

    void pruneIfGone(String name) {
        Long lTime = pruning.remove(name);
        Entry entry = members.get(name);
        if (entry == null || lTime == null || entry.status == MemberStatus.ALIVE) return;
        Node node = context.nodes.get(name);
        if (node == null || node.isGone()) erase(entry, " (forced)", "pruned by an operator at Lamport time " + lTime);
        else context.warn("not pruning " + name + ": it is alive");
    }

    private void erase(Entry entry, String suffix, String reason) {
        members.remove(entry.name);
        context.delegate.removeCoordinate(entry.name);
        Status status = entry.status == MemberStatus.FAILED ? Status.FAILED : Status.LEFT;
        Evidence evidence = context.evidence(status, entry.incarnation, context.settings.name, reason);
        emit(SerfEvent.MemberEventType.REAP, suffix, entry, evidence);
    }

    /** Reaps members that have been gone too long. Returns the failed ones, which may only be partitioned. */
    List<Entry> reap() {
        SerfSettings settings = context.settings;
        for (Entry entry : members.values()) expireStaleLeave(entry);
        List<Entry> due = new ArrayList<>();
        for (Entry entry : members.values()) {
            long timeout = switch (entry.status) {
                case FAILED -> settings.reconnectTimeoutNanos;
                case LEFT -> settings.tombstoneTimeoutNanos;
                case NONE, ALIVE, LEAVING -> Long.MAX_VALUE;
            };
            if (!context.isSelf(entry.name) && context.now() - entry.leaveNanos > timeout) due.add(entry);
        }
        for (Entry entry : due)
            erase(entry, "", "gone for " + (context.now() - entry.leaveNanos) / 1_000_000_000L + " s");
        intents.values().removeIf(intent -> context.now() - intent.atNanos > RECENT_INTENT_NANOS);
        due.removeIf(entry -> entry.status != MemberStatus.FAILED);
        return due;
    }
}
