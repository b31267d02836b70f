package dev.grapevine.redis.engine;

import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Header;
import dev.grapevine.redis.bus.Message;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Tracks slot ownership: a slot belongs to the master that claims it with the highest config epoch. */
final class SlotOwnership {
    private static final long STARTUP_GRACE_MILLIS = 3_000; // time for a new node to learn the slot map
    private static final long MOVE_QUIET_MILLIS = 2_000; // a resharding is assumed to be over
    private static final long MAX_MOVE_REPORT_DELAY_MILLIS = 60_000;

    private record Move(ClusterNode from, ClusterNode to) {}

    private final RedisContext context;
    private final @Nullable ClusterNode[] owners = new ClusterNode[Slots.COUNT];
    private final BitSet unclaimed = new BitSet(); // no longer claimed by their owner, so any master may take them
    private final Map<Move, BitSet> moves = new LinkedHashMap<>(); // not reported yet
    private long movedAt;
    private long reportedAt;
    private long learnedAt;
    private int uncovered = -1;
    private boolean isDown = true;

    SlotOwnership(RedisContext context) {
        this.context = context;
    }

    @Nullable
    ClusterNode ownerOf(int slot) {
        return owners[slot];
    }

    /** Returns whether a slot has no working owner, or only a minority of the masters is reachable. */
    boolean isDown() {
        return isDown;
    }

    /** Applies the role and slots in a member's message header. */
    void onHeader(ClusterNode sender, Header header) {
        if (isOvertaken(sender, header)) return;
        if (header.master().isEmpty()) onMasterClaim(sender, header.slots(), header.configEpoch());
        else onReplicaHeader(sender, header);
        sender.hasSentRole = true;
        ClusterNode owner = sender.isMaster() ? sender : sender.master;
        if (owner == null || owner.slots.equals(header.slots())) sender.staleSlots = 0;
        else correctStaleClaim(sender, header);
    }

    /** Returns whether a newer message, on the sender's other link or from another node, has overtaken a header. */
    private static boolean isOvertaken(ClusterNode sender, Header header) {
        // A node's current epoch never falls, and is at least its config epoch.
        if (header.currentEpoch() < sender.configEpoch) return true;
        // A header from during an election has the new current epoch, but still gives the slots to the former master.
        // A lower config epoch alone proves nothing: a node without slots may follow any master.
        ClusterNode owner = sender.isMaster() ? sender : sender.master;
        return owner != null
                && owner.formerMaster.equals(header.master().isEmpty() ? sender.id : header.master())
                && header.configEpoch() < owner.configEpoch
                && header.slots().intersects(owner.slots);
    }

    /** Handles a node that reports itself as a master of {@code slots}. */
    private void onMasterClaim(ClusterNode node, BitSet slots, long epoch) {
        ClusterNode before = node.master;
        if (node.is(Flags.REPLICA)) context.cluster.setMaster(node);
        claim(node, slots, epoch);
        if (before == null) return;
        if (!node.slots.isEmpty()) reportPromotion(node, before);
        else
            context.events.record(
                    Kind.MASTER_CHANGED,
                    node,
                    node.name() + " is no longer a replica of " + before.name() + ", and owns no slots",
                    List.of("reported by the node itself"));
    }

    void reportPromotion(ClusterNode node, ClusterNode before) {
        reportMoves();
        context.events.record(
                Kind.PROMOTED,
                node,
                node.name() + " has become master of " + count(node.slots) + " in epoch " + node.configEpoch,
                context.events.failoverTimeline(before, node));
    }

    private void onReplicaHeader(ClusterNode sender, Header header) {
        ClusterNode master = context.cluster.find(header.master());
        boolean wasMaster = sender.isMaster();
        if (wasMaster) {
            context.cluster.setReplicaOf(sender, null);
            release(sender);
            // A replica's header carries its master's slots; apply them without waiting for the master's own message.
            if (master != null && master != context.cluster.self && header.configEpoch() >= master.configEpoch) {
                master.configEpoch = header.configEpoch();
                onMasterClaim(master, header.slots(), header.configEpoch());
            }
        }
        if (master == null || master == sender) return;
        // An observer that joins while a master is down can learn its slots only from a replica.
        if (context.settings.isObserver()
                && master != context.cluster.self
                && master.isMaster()
                && !master.hasSentRole) {
            master.configEpoch = Math.max(master.configEpoch, header.configEpoch());
            claim(master, header.slots(), header.configEpoch());
        }
        if (master == sender.master) return;
        // Gossip may be stale, so only the node's own word or the promotion of its replica shows that it was a master.
        boolean changed =
                sender.master != null || wasMaster && (sender.hasSentRole || master.formerMaster.equals(sender.id));
        context.cluster.setReplicaOf(sender, master);
        if (changed)
            context.events.record(
                    Kind.MASTER_CHANGED,
                    sender,
                    sender.name() + " is now a replica of " + master.name(),
                    List.of("reported by the node itself, with epoch " + header.configEpoch()));
    }

    /** Applies a master's complete slot claim at the given config epoch. */
    void claim(ClusterNode claimer, BitSet claimed, long epoch) {
        if (claimer.slots.equals(claimed) && !unclaimed.intersects(claimed)) return;
        Set<ClusterNode> losers = new LinkedHashSet<>();
        for (int slot = claimed.nextSetBit(0); slot >= 0; slot = claimed.nextSetBit(slot + 1)) {
            ClusterNode owner = owners[slot];
            if (owner != null && owner != claimer && !unclaimed.get(slot) && owner.configEpoch >= epoch) continue;
            unclaimed.clear(slot);
            if (owner == claimer) continue;
            if (owner != null) {
                movedAt = context.now();
                moves.computeIfAbsent(new Move(owner, claimer), key -> new BitSet())
                        .set(slot);
                losers.add(owner);
            }
            assign(slot, claimer);
        }
        for (int slot = claimer.slots.nextSetBit(0); slot >= 0; slot = claimer.slots.nextSetBit(slot + 1))
            if (!claimed.get(slot)) unclaimed.set(slot);
        if (learnedAt == 0) learnedAt = context.now();
        for (ClusterNode loser : losers) context.election.onSlotsLost(loser, claimer);
        reportEpochCollision(claimer);
    }

    /** Runs once a second. Resharding moves thousands of slots one by one; they are reported as one event. */
    void tick() {
        updateClusterState();
        if (context.now() - movedAt > MOVE_QUIET_MILLIS || context.now() - reportedAt > MAX_MOVE_REPORT_DELAY_MILLIS)
            reportMoves();
    }

    /** Publishes the pending slot moves. */
    private void reportMoves() {
        reportedAt = context.now();
        moves.forEach((move, slots) -> context.events.record(
                Kind.SLOTS_MOVED,
                move.to(),
                move.to().name() + " has taken " + count(slots) + " from "
                        + move.from().name(),
                List.of("slots " + Slots.text(slots), "it claims them with epoch " + move.to().configEpoch)));
        moves.clear();
    }

    private void assign(int slot, @Nullable ClusterNode owner) {
        ClusterNode before = owners[slot];
        if (before != null) before.slots.clear(slot);
        owners[slot] = owner;
        if (owner != null && owner.slots.isEmpty() && context.cluster.hasReplicas()) owner.set(Flags.MIGRATE_TO);
        if (owner != null) owner.slots.set(slot);
        unclaimed.clear(slot);
        context.cluster.dirty = true;
    }

    /** Assigns slots to the local node unconditionally. */
    void assignToSelf(BitSet slots) {
        for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1))
            assign(slot, context.cluster.self);
    }

    /** Unassigns all slots of a node. */
    void release(ClusterNode node) {
        BitSet slots = (BitSet) node.slots.clone();
        for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) assign(slot, null);
    }

    /** Sends an UPDATE if the sender claims slots whose owner has a higher epoch. */
    private void correctStaleClaim(ClusterNode sender, Header header) {
        ClusterNode newer = null;
        int stale = 0;
        BitSet claimed = header.slots();
        for (int slot = claimed.nextSetBit(0); slot >= 0; slot = claimed.nextSetBit(slot + 1)) {
            ClusterNode owner = owners[slot];
            if (owner == null || owner == sender || owner == sender.master || unclaimed.get(slot)) continue;
            if (owner.configEpoch <= header.configEpoch()) continue;
            stale++;
            newer = owner;
        }
        if (sender.staleSlots == 0) sender.staleSince = context.now();
        sender.staleSlots = stale;
        if (newer == null || context.settings.isObserver()) return;
        context.links.send(sender, new Message.Update(newer.configEpoch, newer.id, newer.slots), 0);
    }

    /** Returns whether any of the slots has an owner with a higher epoch. */
    boolean isOutdated(BitSet slots, long epoch) {
        for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
            ClusterNode owner = owners[slot];
            if (owner != null && !unclaimed.get(slot) && owner.configEpoch > epoch) return true;
        }
        return false;
    }

    void onUpdate(Message.Update update) {
        ClusterNode owner = context.cluster.find(update.node());
        if (owner == null || owner == context.cluster.self || owner.configEpoch >= update.configEpoch()) return;
        owner.configEpoch = update.configEpoch();
        onMasterClaim(owner, update.slots(), update.configEpoch());
    }

    private void reportEpochCollision(ClusterNode master) {
        for (ClusterNode node : context.cluster.nodes())
            if (node != master && node.isVoting() && master.isVoting() && node.configEpoch == master.configEpoch)
                context.events.record(
                        Kind.EPOCH_COLLISION,
                        master,
                        master.name() + " and " + node.name() + " both have epoch " + master.configEpoch,
                        List.of("the one with the smaller id, "
                                + (master.id.compareTo(node.id) < 0 ? master : node).name()
                                + ", will take a new epoch"));
    }

    /** Recomputes the cluster state and reports changes in slot coverage. */
    void updateClusterState() {
        int missing = Slots.COUNT;
        int reachable = 0;
        for (ClusterNode node : context.cluster.nodes()) {
            if (!node.is(Flags.FAIL | Flags.NOADDR)) missing -= node.slots.cardinality();
            if (node.isVoting() && !node.is(Flags.PFAIL | Flags.FAIL)) reachable++;
        }
        isDown = missing > 0 || reachable < context.cluster.quorum();
        if (!mastersWithUnknownSlots().isEmpty()) return;
        boolean pastStartup = learnedAt != 0 && context.now() - learnedAt > STARTUP_GRACE_MILLIS;
        if (missing == uncovered || uncovered < 0 && missing > 0 && !pastStartup) return;
        boolean changed = uncovered >= 0 || missing > 0;
        uncovered = missing;
        if (changed)
            context.events.record(
                    Kind.COVERAGE,
                    context.cluster.self,
                    missing == 0 ? "all slots are covered" : missing + " of " + Slots.COUNT + " slots are not covered",
                    uncoveredSlots());
    }

    /** Returns the masters that may own the slots that have no known owner. Gossip does not carry slots. */
    private List<String> mastersWithUnknownSlots() {
        int known = context.cluster.nodes().stream()
                .mapToInt(node -> node.slots.cardinality())
                .sum();
        return context.cluster.others().stream()
                .filter(node -> known < Slots.COUNT && node.isMaster() && !node.hasSentRole && node.slots.isEmpty())
                .map(ClusterNode::name)
                .toList();
    }

    private List<String> uncoveredSlots() {
        List<String> uncoveredSlots = new ArrayList<>();
        BitSet free = new BitSet();
        for (int slot = 0; slot < Slots.COUNT; slot++) if (owners[slot] == null) free.set(slot);
        List<String> silent = mastersWithUnknownSlots();
        if (!free.isEmpty() && silent.isEmpty()) uncoveredSlots.add("unassigned slots: " + Slots.text(free));
        else if (!free.isEmpty())
            uncoveredSlots.add("the owner of slots " + Slots.text(free) + " is unknown: this node has not heard from "
                    + String.join(", ", silent));
        for (ClusterNode node : context.cluster.nodes())
            if (node.is(Flags.FAIL | Flags.NOADDR) && !node.slots.isEmpty())
                uncoveredSlots.add(node.name() + " has failed and owns " + Slots.text(node.slots));
        return uncoveredSlots;
    }

    /** Returns warnings for an operator. */
    List<String> warnings() {
        List<String> warnings = new ArrayList<>(uncoveredSlots());
        Map<Long, ClusterNode> epochs = new LinkedHashMap<>();
        for (ClusterNode node : context.cluster.nodes()) {
            if (node.isVoting()) {
                ClusterNode other = epochs.put(node.configEpoch, node);
                if (other != null)
                    warnings.add(other.name() + " and " + node.name() + " have the same epoch, " + node.configEpoch);
            }
            if (node.reportsClusterDown && node.isServing() && node.isConnected())
                warnings.add(node.name() + " reports the cluster as down");
            if (node.staleSlots > 0 && context.now() - node.staleSince > context.nodeTimeout() / 2)
                warnings.add(node.name() + " has not learned that " + node.staleSlots + " slots have a new owner");
        }
        return warnings;
    }

    static String count(BitSet slots) {
        return slots.cardinality() == 1 ? "1 slot" : slots.cardinality() + " slots";
    }
}
