package dev.grapevine.coordination.engine;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.protocol.MemberTree;
import dev.grapevine.ring.GroupView;
import dev.grapevine.ring.OwnerTable;
import java.nio.LongBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Decides the requests for the token buckets that this node owns, and hands the others to their owners. */
final class BucketOwner {
    private static final long MAX_DEFERRAL_NANOS = 1_000_000_000;

    private record Deferred(String member, GroupMessage.Take take) {}

    private record RequestId(String member, long id) {}

    private final Group group;
    private final TokenBuckets buckets;
    private final ArrayDeque<Deferred> deferred = new ArrayDeque<>(); // until the sync
    private final Map<RequestId, GroupMessage.Taken> resent = new LinkedHashMap<>(); // not acked in earlier epochs
    private List<OwnerTable.Participant> placedFor = List.of(); // among these, all buckets here are this node's

    BucketOwner(Group group, TokenBuckets buckets) {
        this.group = group;
        this.buckets = buckets;
    }

    /** A member repeats its request in each epoch until it has the decision, and must not be charged again. */
    void onTake(String from, GroupMessage.Take take) {
        if (!resent.isEmpty() && resent.containsKey(new RequestId(from, take.id()))) return;
        int slot = Charge.slotOf(take.charge().key());
        boolean owns = group.owner(slot).equals(group.self);
        if (owns && (group.barrier.ensureComplete() || group.hasRetained(slot)))
            group.send(from, new GroupMessage.Taken(take.id(), buckets.take(take.charge(), group.nowNanos)));
        else if (owns
                && group.barrier.waitedNanos() < MAX_DEFERRAL_NANOS
                && !group.limits.isReached(Limit.DEFERRED_CHARGES, deferred.size()))
            deferred.add(new Deferred(from, take));
        else group.send(from, new GroupMessage.Taken(take.id(), ChargeResult.UNDECIDED));
    }

    /** Decides for a key whoever owns it. The bucket goes to its owner with the next change of the owners. */
    ChargeResult takeDirectly(Charge charge, long knownDebtNanos) {
        CoverageProbe.BUCKET_ASKED_DIRECTLY.hit();
        buckets.merge(charge.key(), knownDebtNanos, charge.nanosPerToken(), group.nowNanos);
        return buckets.take(charge, group.nowNanos);
    }

    void onSynced() {
        for (Deferred next; (next = deferred.poll()) != null; ) onTake(next.member, next.take);
    }

    void onBuckets(GroupMessage.Buckets message) {
        CoverageProbe.BUCKETS_HANDED_OVER.hit();
        long[] words = message.words();
        for (int i = 0; i < words.length; i += GroupMessage.Buckets.WORDS)
            buckets.merge(words[i], words[i + 1], words[i + 2], group.nowNanos);
    }

    /** Takes back the buckets and decisions that may not have arrived, before the channels are dropped. */
    void beforeEpoch(GroupView before) {
        resent.clear();
        for (Channel channel : group.channels.values())
            for (GroupMessage message; (message = channel.unacked.poll()) != null; )
                if (message instanceof GroupMessage.Buckets unsent) {
                    onBuckets(unsent);
                    placedFor = List.of();
                } else if (message instanceof GroupMessage.Taken taken
                        && !taken.result().equals(ChargeResult.UNDECIDED)
                        && isSameProcess(channel.peer, before.tree(), group.view.tree()))
                    resent.put(new RequestId(channel.peer, taken.id()), taken);
    }

    private static boolean isSameProcess(String member, MemberTree before, MemberTree now) {
        int then = before.position(member);
        int position = now.position(member);
        return then >= 0
                && position >= 0
                && before.peer(then).id() == now.peer(position).id();
    }

    void resendDecisions() {
        resent.forEach((request, taken) -> group.send(request.member, taken));
    }

    void onEpoch() {
        deferred.clear();
        List<OwnerTable.Participant> owners = group.view.owners().participants();
        if (group.view.members().isEmpty() || owners.isEmpty() || owners.equals(placedFor)) return;
        placedFor = owners;
        Map<String, LongBuffer> batches = new TreeMap<>();
        buckets.retain(
                (key, debtNanos, nanosPerToken) -> {
                    String owner = group.owner(Charge.slotOf(key));
                    if (owner.equals(group.self)) return true;
                    LongBuffer batch =
                            batches.computeIfAbsent(owner, name -> LongBuffer.allocate(GroupMessage.Buckets.MAX_WORDS));
                    if (!batch.hasRemaining()) send(owner, batch);
                    batch.put(key).put(debtNanos).put(nanosPerToken);
                    return false;
                },
                group.nowNanos);
        batches.forEach(this::send);
    }

    private void send(String owner, LongBuffer batch) {
        group.send(owner, new GroupMessage.Buckets(Arrays.copyOf(batch.array(), batch.position())));
        batch.clear();
    }
}
