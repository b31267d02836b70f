package dev.grapevine.serf;

import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Status;
import dev.grapevine.serf.memberlist.NodeAddress;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.memberlist.Versions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The members as Serf sees them: memberlist's verdicts, combined with the members' join and leave intents. Source:
 * hashicorp/serf, serf/serf.go, handleNodeJoin to handleNodeJoinIntent.
 */
final class MemberTable {
    /** Limit for intents about unknown members. */
    private static final int MAX_INTENTS = 8192;

    private static final long RECENT_INTENT_NANOS = 300_000_000_000L;

    /** How much longer than its timeouts a departure may take. */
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
        boolean announced; // it left and has announced since that it joins, but we have not seen it yet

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

    boolean hasOthersAlive() {
        for (Entry entry : members.values())
            if (entry.status == MemberStatus.ALIVE && !context.isSelf(entry.name)) return true;
        return false;
    }

    private void emit(SerfEvent.Change change, Entry entry, Evidence evidence) {
        emit(change, "", entry, evidence);
    }

    /** Logs a change as the reference does; {@code how} marks what an operator forced. */
    private void emit(SerfEvent.Change change, String how, Entry entry, Evidence evidence) {
        context.snapshot.onMember(change, entry);
        boolean placed = !how.isEmpty() || change != SerfEvent.Change.UPDATE && change != SerfEvent.Change.REAP;
        context.info("EventMember" + change.title() + how + ": " + entry.name
                + (placed ? " " + entry.address.address().host() : ""));
        context.coalescer.member(change, new SerfEvent.Changed(entry.snapshot(), evidence));
        context.joiner.watchIsolation();
    }

    void onJoin(Node node) {
        Entry entry = members.get(node.name);
        if (entry == null) {
            entry = new Entry(node.name, node.address, Meta.decode(node.meta), node.versions);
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
            entry.announced = false;
        }
        emit(SerfEvent.Change.JOIN, entry, announced(entry, node));
    }

    private Evidence announced(Entry entry, Node node) {
        entry.incarnation = node.incarnation;
        return context.evidence(Status.ALIVE, entry.incarnation, entry.name, entry.name + " announced itself");
    }

    private Evidence intent(Entry entry) {
        String note = "a leave intent of Lamport time " + entry.statusLTime;
        return context.evidence(Status.LEFT, entry.incarnation, entry.name, note);
    }

    private static void refresh(Entry entry, Node node) {
        entry.address = node.address;
        entry.tags = Meta.decode(node.meta);
        entry.versions = node.versions;
    }

    void onUpdate(Node node) {
        Entry entry = members.get(node.name);
        if (entry == null) return;
        refresh(entry, node);
        emit(SerfEvent.Change.UPDATE, entry, announced(entry, node));
    }

    void onLeave(Node node, Evidence evidence) {
        Entry entry = members.get(node.name);
        if (entry == null || entry.isGone()) return;
        entry.leaveNanos = context.now();
        entry.incarnation = evidence.incarnation();
        // A member's own death notice means that it left, even if the notice overtook the intent. The reference reports
        // a failure.
        if (entry.status == MemberStatus.LEAVING || evidence.source().equals(entry.name)) {
            entry.status = MemberStatus.LEFT;
            emit(SerfEvent.Change.LEAVE, entry, intent(entry));
        } else {
            entry.status = MemberStatus.FAILED;
            emit(SerfEvent.Change.FAILED, entry, evidence);
        }
    }

    /**
     * Applies a leave intent. Returns whether to pass it on. {@code refute} runs if the intent wrongly
     * names us.
     */
    boolean leaveIntent(SerfMessage.Leave leave, boolean weLeave, Runnable refute) {
        if (!LamportClock.isSane(leave.lTime())) return false;
        context.memberClock.witness(leave.lTime());
        Entry entry = members.get(leave.node());
        if (entry == null) return remember(leave.node(), true, leave.lTime());
        if (context.isSelf(leave.node()) && !weLeave) {
            // At a tie with our own last intent, each member believes the intent that came first. The reference does
            // not refute.
            if (leave.lTime() >= entry.statusLTime) refute.run();
            return false;
        }
        if (leave.prune() && leave.lTime() == entry.statusLTime && entry.isGone()) {
            // A member that learned of a forced leave by full exchange is one ahead of the node that forced it. That
            // node's prune then has the Lamport time that is known already. The reference drops the prune and keeps the
            // member for a day.
            prune(entry, leave.lTime());
            return true;
        }
        if (leave.lTime() <= entry.statusLTime) return false;
        entry.statusLTime = leave.lTime();
        entry.announced = false;
        if (entry.status == MemberStatus.ALIVE) {
            entry.status = MemberStatus.LEAVING;
            entry.leavingSinceNanos = context.now();
        } else if (entry.status == MemberStatus.FAILED) {
            entry.status = MemberStatus.LEFT;
            emit(SerfEvent.Change.LEAVE, " (forced)", entry, intent(entry));
        }
        if (leave.prune()) prune(entry, leave.lTime());
        return true;
    }

    /** Applies a join intent. Returns whether to pass it on. */
    boolean joinIntent(SerfMessage.Join join) {
        if (!LamportClock.isSane(join.lTime())) return false;
        context.memberClock.witness(join.lTime());
        Entry entry = members.get(join.node());
        if (entry == null) return remember(join.node(), false, join.lTime());
        if (join.lTime() <= entry.statusLTime) return false;
        entry.statusLTime = join.lTime();
        if (entry.status == MemberStatus.LEAVING) entry.status = MemberStatus.ALIVE;
        entry.announced = entry.status == MemberStatus.LEFT;
        return true;
    }

    /** Whether the member has left or is leaving, as far as we know. */
    boolean saidGoodbye(String name) {
        Entry entry = members.get(name);
        return entry != null && (entry.status == MemberStatus.LEFT || entry.status == MemberStatus.LEAVING);
    }

    /**
     * Makes a leaving member alive again if it still answers probes long after it should have gone: the intent was an
     * old one.
     */
    private void stayIfStillHere(Entry entry) {
        if (entry.status != MemberStatus.LEAVING || context.isSelf(entry.name)) return;
        long departure = 2 * context.settings.broadcastTimeoutNanos + Departure.LEAVE_PROPAGATE_NANOS;
        if (context.now() - entry.leavingSinceNanos < departure + GRACE_NANOS) return;
        Node node = context.nodes.get(entry.name);
        if (node == null || node.state != PushPull.State.ALIVE) return;
        entry.status = MemberStatus.ALIVE;
        context.info(entry.name + " was said to leave, and is still here");
        context.joiner.watchIsolation();
    }

    private boolean remember(String name, boolean leave, long lTime) {
        Intent known = intents.get(name);
        if (known != null && lTime <= known.lTime) return false;
        intents.remove(name);
        intents.put(name, new Intent(leave, lTime, context.now()));
        if (intents.size() > MAX_INTENTS)
            intents.remove(intents.keySet().iterator().next());
        return true;
    }

    /**
     * Forgets a member that has gone. If it has not gone yet, waits as long as a departure takes and then checks again.
     * The reference blocks meanwhile, and forgets even a live member for good.
     */
    private void prune(Entry entry, long lTime) {
        if (entry.isGone()) {
            erase(entry, " (forced)", "an operator's prune of Lamport time " + lTime);
            return;
        }
        pruning.put(entry.name, lTime);
        long wait = context.settings.broadcastTimeoutNanos + Departure.LEAVE_PROPAGATE_NANOS;
        context.timers.set(new Timer.Pruning(entry.name), context.now() + wait);
    }

    void pruneIfGone(String name) {
        Long lTime = pruning.remove(name);
        Entry entry = members.get(name);
        if (entry == null || lTime == null || entry.status == MemberStatus.ALIVE) return;
        Node node = context.nodes.get(name);
        boolean gone = node == null || node.state == PushPull.State.DEAD || node.state == PushPull.State.LEFT;
        if (gone) erase(entry, " (forced)", "an operator's prune of Lamport time " + lTime);
        else context.warn("not pruning " + name + ": it is alive");
    }

    private void erase(Entry entry, String how, String why) {
        members.remove(entry.name);
        context.delegate.forget(entry.name);
        Status status = entry.status == MemberStatus.FAILED ? Status.FAILED : Status.LEFT;
        Evidence evidence = context.evidence(status, entry.incarnation, context.settings.name, why);
        emit(SerfEvent.Change.REAP, how, entry, evidence);
    }

    /**
     * Forgets members that have been gone for too long. Returns those that had failed, because they may only be cut
     * off.
     */
    List<Entry> reap() {
        SerfSettings settings = context.settings;
        for (Entry entry : members.values()) stayIfStillHere(entry);
        List<Entry> due = new ArrayList<>();
        for (Entry entry : members.values()) {
            long after = switch (entry.status) {
                case FAILED -> settings.reconnectTimeoutNanos;
                case LEFT -> settings.tombstoneTimeoutNanos;
                case NONE, ALIVE, LEAVING -> Long.MAX_VALUE;
            };
            if (!context.isSelf(entry.name) && context.now() - entry.leaveNanos > after) due.add(entry);
        }
        for (Entry entry : due)
            erase(entry, "", "gone for " + (context.now() - entry.leaveNanos) / 1_000_000_000L + " s");
        intents.values().removeIf(intent -> context.now() - intent.atNanos > RECENT_INTENT_NANOS);
        due.removeIf(entry -> entry.status != MemberStatus.FAILED);
        return due;
    }
}
