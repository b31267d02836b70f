package dev.grapevine.redis;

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

/** Who owns which slots: the master that claims them with the highest epoch. */
final class Claims {
    private static final long SETTLING_MILLIS = 3_000; // a new node must first learn who owns what
    private static final long QUIET_MILLIS = 2_000; // then operators have moved what they wanted to move
    private static final long SILENT_MILLIS = 60_000;

    private record Move(ClusterNode from, ClusterNode to) {}

    private final Context context;
    private final @Nullable ClusterNode[] owners = new ClusterNode[Slots.COUNT];
    private final BitSet unclaimed = new BitSet(); // the owner no longer claims them, so any other master may have them
    private final Map<Move, BitSet> moves = new LinkedHashMap<>(); // nobody has been told of them
    private long movedAt;
    private long toldAt;
    private long learnedAt;
    private int uncovered = -1;
    private boolean isDown = true;

    Claims(Context context) {
        this.context = context;
    }

    @Nullable
    ClusterNode ownerOf(int slot) {
        return owners[slot];
    }

    /** Whether some slot has no owner that works, or this node sees only a minority of the masters. */
    boolean isDown() {
        return isDown;
    }

    /** A member has said what it is and what it, or its master, owns. */
    void onHeader(ClusterNode sender, Header header) {
        if (header.master().isEmpty()) lead(sender, header.slots(), header.configEpoch());
        else follow(sender, header);
        ClusterNode owner = sender.isMaster() ? sender : sender.master;
        if (owner == null || owner.slots.equals(header.slots())) sender.staleSlots = 0;
        else correct(sender, header);
    }

    /** A node is a master and claims slots. */
    private void lead(ClusterNode node, BitSet slots, long epoch) {
        ClusterNode before = node.master;
        if (node.is(Flags.REPLICA)) context.cluster.lead(node);
        claim(node, slots, epoch);
        if (before == null) return;
        if (!node.slots.isEmpty()) tellOfPromotion(node, before);
        else
            context.journal.note(
                    Kind.FOLLOWS,
                    node,
                    node.name() + " is no longer a replica of " + before.name() + ", and owns no slots",
                    List.of("it says so itself"));
    }

    void tellOfPromotion(ClusterNode node, ClusterNode before) {
        tellOfMoves();
        context.journal.note(
                Kind.PROMOTED,
                node,
                node.name() + " has become master of " + count(node.slots) + " in epoch " + node.configEpoch,
                context.journal.story(before, node));
    }

    private void follow(ClusterNode sender, Header header) {
        ClusterNode master = context.cluster.find(header.master());
        boolean wasMaster = sender.isMaster();
        if (wasMaster) {
            context.cluster.follow(sender, null);
            release(sender);
            // It says that its new master has them. That one will say so too, but maybe later.
            if (master != null && master != context.cluster.self && header.configEpoch() >= master.configEpoch) {
                master.configEpoch = header.configEpoch();
                lead(master, header.slots(), header.configEpoch());
            }
        }
        if (master == null || master == sender || master == sender.master) return;
        boolean isNews = wasMaster || sender.master != null;
        context.cluster.follow(sender, master);
        if (isNews)
            context.journal.note(
                    Kind.FOLLOWS,
                    sender,
                    sender.name() + " is now a replica of " + master.name(),
                    List.of("it says so itself, with epoch " + header.configEpoch()));
    }

    /** A master claims all {@code wanted} slots, and no others, with an epoch. */
    void claim(ClusterNode claimer, BitSet wanted, long epoch) {
        if (claimer.slots.equals(wanted) && !unclaimed.intersects(wanted)) return;
        Set<ClusterNode> losers = new LinkedHashSet<>();
        for (int slot = wanted.nextSetBit(0); slot >= 0; slot = wanted.nextSetBit(slot + 1)) {
            ClusterNode owner = owners[slot];
            if (owner != null && owner != claimer && !unclaimed.get(slot) && owner.configEpoch >= epoch) continue;
            unclaimed.clear(slot);
            if (owner == claimer) continue;
            if (owner != null) {
                movedAt = context.now();
                moves.computeIfAbsent(new Move(owner, claimer), none -> new BitSet())
                        .set(slot);
                losers.add(owner);
            }
            give(slot, claimer);
        }
        for (int slot = claimer.slots.nextSetBit(0); slot >= 0; slot = claimer.slots.nextSetBit(slot + 1))
            if (!wanted.get(slot)) unclaimed.set(slot);
        if (learnedAt == 0) learnedAt = context.now();
        for (ClusterNode loser : losers) context.elections.onLost(loser, claimer);
        collide(claimer);
    }

    /** Once a second. Operators move thousands of slots one by one, which makes one event. */
    void tick() {
        check();
        if (context.now() - movedAt > QUIET_MILLIS || context.now() - toldAt > SILENT_MILLIS) tellOfMoves();
    }

    /** Tells which slots have changed hands lately. */
    private void tellOfMoves() {
        toldAt = context.now();
        moves.forEach((move, slots) -> context.journal.note(
                Kind.SLOTS_TAKEN,
                move.to(),
                move.to().name() + " has taken " + count(slots) + " from "
                        + move.from().name(),
                List.of("slots " + Slots.text(slots), "it claims them with epoch " + move.to().configEpoch)));
        moves.clear();
    }

    private void give(int slot, @Nullable ClusterNode owner) {
        ClusterNode before = owners[slot];
        if (before != null) before.slots.clear(slot);
        owners[slot] = owner;
        if (owner != null && owner.slots.isEmpty() && context.cluster.hasReplicas()) owner.set(Flags.MIGRATE_TO);
        if (owner != null) owner.slots.set(slot);
        unclaimed.clear(slot);
        context.cluster.isChanged = true;
    }

    /** Takes slots without a question, for this node. */
    void take(BitSet slots) {
        for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1))
            give(slot, context.cluster.self);
    }

    /** Leaves all slots of a node without an owner. */
    void release(ClusterNode node) {
        BitSet slots = (BitSet) node.slots.clone();
        for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) give(slot, null);
    }

    /** The sender's view is older than ours if it claims slots that have an owner with a higher epoch. */
    private void correct(ClusterNode sender, Header header) {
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

    /** Whether one of these slots has an owner with a higher epoch. */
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
        lead(owner, update.slots(), update.configEpoch());
    }

    private void collide(ClusterNode master) {
        for (ClusterNode each : context.cluster.nodes())
            if (each != master && each.isVoting() && master.isVoting() && each.configEpoch == master.configEpoch)
                context.journal.note(
                        Kind.EPOCHS_COLLIDE,
                        master,
                        master.name() + " and " + each.name() + " both have epoch " + master.configEpoch,
                        List.of("the one with the smaller id, "
                                + (master.id.compareTo(each.id) < 0 ? master : each).name()
                                + ", will take a new epoch"));
    }

    /** Works out again whether all slots are served, if something has changed. */
    void check() {
        int missing = Slots.COUNT;
        int reachable = 0;
        for (ClusterNode each : context.cluster.nodes()) {
            if (!each.is(Flags.FAIL | Flags.NOADDR)) missing -= each.slots.cardinality();
            if (each.isVoting() && !each.is(Flags.PFAIL | Flags.FAIL)) reachable++;
        }
        isDown = missing > 0 || reachable < context.cluster.quorum();
        boolean isSettled = learnedAt != 0 && context.now() - learnedAt > SETTLING_MILLIS;
        if (missing == uncovered || uncovered < 0 && missing > 0 && !isSettled) return;
        boolean isNews = uncovered >= 0 || missing > 0;
        uncovered = missing;
        if (isNews)
            context.journal.note(
                    Kind.COVERAGE,
                    context.cluster.self,
                    missing == 0
                            ? "every slot has an owner that works"
                            : missing + " of " + Slots.COUNT + " slots have no owner that works",
                    orphans());
    }

    private List<String> orphans() {
        List<String> orphans = new ArrayList<>();
        BitSet free = new BitSet();
        for (int slot = 0; slot < Slots.COUNT; slot++) if (owners[slot] == null) free.set(slot);
        if (!free.isEmpty()) orphans.add("nobody owns " + Slots.text(free));
        for (ClusterNode each : context.cluster.nodes())
            if (each.is(Flags.FAIL | Flags.NOADDR) && !each.slots.isEmpty())
                orphans.add(each.name() + " is gone and owns " + Slots.text(each.slots));
        return orphans;
    }

    /** What an operator should look at. */
    List<String> remarks() {
        List<String> remarks = new ArrayList<>(orphans());
        Map<Long, ClusterNode> epochs = new LinkedHashMap<>();
        for (ClusterNode each : context.cluster.nodes()) {
            if (each.isVoting()) {
                ClusterNode other = epochs.put(each.configEpoch, each);
                if (other != null)
                    remarks.add(other.name() + " and " + each.name() + " have the same epoch, " + each.configEpoch);
            }
            if (each.seesDown && !isDown && each.isServing() && each.isLinked())
                remarks.add(each.name() + " believes that the cluster is down");
            if (each.staleSlots > 0 && context.now() - each.staleSince > context.timeout() / 2)
                remarks.add(each.name() + " has not learned that " + each.staleSlots + " slots have a new owner");
        }
        return remarks;
    }

    static String count(BitSet slots) {
        return slots.cardinality() == 1 ? "1 slot" : slots.cardinality() + " slots";
    }
}
