package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Block;
import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Item;
import dev.grapevine.bitcoin.wire.Transaction;
import dev.grapevine.bitcoin.wire.Transaction.Outpoint;
import dev.grapevine.bitcoin.wire.Transaction.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Decides which transactions enter the pool. */
final class Transactions {
    /** Satoshi for 1000 virtual bytes. */
    static final long LEAST_FEE_RATE = 100;

    private static final int MAX_WEIGHT_BYTES = 100_000; // virtual
    private static final int LEAST_BYTES = 65; // a shorter one could be taken for two hashes
    private static final int MAX_DEPTH = 25;
    private static final long EXPIRY_NANOS = 14 * 24 * 60 * 60 * Context.SECOND;

    private final Context context;
    private final Recent refused;
    private final Recent confirmed;
    private final Orphans orphans;
    final TransactionRequests requests;

    Transactions(Context context) {
        this.context = context;
        this.refused = context.recent(60_000);
        this.confirmed = context.recent(48_000);
        this.orphans = new Orphans(context);
        this.requests = new TransactionRequests(context);
    }

    /** Whether a transaction needs no request. */
    boolean isKnown(Hash hash) {
        return refused.contains(hash)
                || confirmed.contains(hash)
                || context.pool.find(hash) != null
                || orphans.contains(hash);
    }

    void onAnnounced(Peer peer, Item item) {
        peer.known.add(item.hash());
        Pool.Entry entry = context.pool.find(item.hash());
        if (entry != null) context.announcer.onKept(peer, entry, true);
        if (!context.settings.listener && !context.sync.isBehind() && !isKnown(item.hash())) requests.add(peer, item);
    }

    /** A peer delivered a transaction. Some programs send theirs without an announcement, and that is fine. */
    void onDelivered(Peer peer, Transaction transaction) {
        peer.known.add(transaction.id());
        peer.known.add(transaction.witnessId());
        requests.onDelivered(peer, transaction);
        if (context.settings.listener || context.sync.isBehind() || isKnown(transaction.witnessId())) return;
        String fault = transaction.isCoinbase() ? "it makes money and is in no block" : transaction.fault();
        if (fault == null) {
            offer(transaction, peer);
        } else {
            refuse(transaction, peer, fault);
            context.peers.punish(peer, 100, transaction + ": " + fault);
        }
    }

    /** Takes a transaction, or what remains to be done for it. Returns why it is refused, or null. */
    @Nullable
    String offer(Transaction transaction, @Nullable Peer source) {
        if (context.pool.find(transaction.id()) != null) {
            refused.add(transaction.witnessId());
            return "the same payment waits with another witness";
        }
        if (transaction.virtualBytes() > MAX_WEIGHT_BYTES)
            return refuse(transaction, source, "it has " + transaction.virtualBytes() + " virtual bytes");
        List<@Nullable Output> spent = new ArrayList<>();
        Set<Hash> missing = new java.util.LinkedHashSet<>();
        for (Outpoint each : transaction.inputs()) {
            Output output = context.coins.find(each);
            if (output == null) output = context.pool.output(each);
            if (output == null) missing.add(each.transaction());
            spent.add(output);
        }
        if (!missing.isEmpty() && context.coins.areKnown()) {
            if (missing.stream().anyMatch(each -> confirmed.contains(each) || context.pool.find(each) != null))
                return refuse(transaction, source, "it spends what is spent already");
            if (source != null) orphans.add(transaction, source, missing);
            return "the transactions that it spends are unknown";
        }
        long fee = missing.isEmpty() ? fee(transaction, spent) : -1;
        String reason = policy(transaction, fee, missing.isEmpty());
        if (reason != null) return refuse(transaction, source, reason);
        Validator validator = context.settings.validator;
        String fault = validator == null ? null : validator.fault(transaction, spent);
        if (fault != null) {
            if (source != null) context.peers.punish(source, 100, transaction + ": " + fault);
            return refuse(transaction, source, fault);
        }
        for (Pool.Entry each : context.pool.conflicts(transaction)) {
            context.pool.removeWithChildren(each);
            context.publish(new BitcoinEvent.Replaced(each.transaction.id(), transaction.id()));
        }
        accept(transaction, fee, source);
        return null;
    }

    private void accept(Transaction transaction, long fee, @Nullable Peer source) {
        Pool.Entry entry = context.pool.add(transaction, fee, context.now(), source);
        if (!context.pool.contains(entry)) return; // the pool is full, and this one is the cheapest
        context.spreads.accepted(entry);
        context.announcer.add(entry);
        orphans.takeChildren(transaction.id()).forEach(each -> offer(each.transaction(), each.source()));
    }

    private static long fee(Transaction transaction, List<@Nullable Output> spent) {
        long fee = 0;
        for (Output each : spent) if (each != null) fee += each.value();
        for (Output each : transaction.outputs()) fee -= each.value();
        return fee;
    }

    /** What most nodes would not relay, though no rule forbids it; nobody is punished for it. */
    private @Nullable String policy(Transaction transaction, long fee, boolean feeIsKnown) {
        int bytes = transaction.virtualBytes();
        if (transaction.stripped().length < LEAST_BYTES) return "it is too short";
        if (context.pool.depth(transaction) >= MAX_DEPTH) return "too many of its ancestors wait for a block";
        if (feeIsKnown && fee * 1_000 / bytes < LEAST_FEE_RATE)
            return "its fee is " + fee + " satoshi for " + bytes + " bytes";
        long others = 0;
        Set<Pool.Entry> conflicts = context.pool.conflicts(transaction);
        if (!conflicts.isEmpty() && context.pool.descends(transaction, conflicts)) return "it spends what it replaces";
        for (Pool.Entry each : conflicts) {
            others += Math.max(0, each.fee);
            if (!feeIsKnown || fee * 1_000 / bytes <= each.feeRate() || fee < others + bytes * LEAST_FEE_RATE / 1_000)
                return "it spends the same as " + each.transaction.id() + " and pays no more";
        }
        return null;
    }

    /** Remembers not to request a transaction again. Returns the reason. */
    String refuse(Transaction transaction, @Nullable Peer source, String reason) {
        refused.add(transaction.witnessId());
        context.spreads.refused(transaction, reason);
        context.publish(new BitcoinEvent.Refused(transaction.id(), source == null ? null : source.address, reason));
        return reason;
    }

    /** Blocks were added to the best chain or removed from it. */
    void onChange(List<Block> removed, List<Block> added) {
        if (!removed.isEmpty()) confirmed.clear();
        for (Block block : added)
            for (Transaction each : block.transactions()) {
                confirmed.add(each.id());
                confirmed.add(each.witnessId());
                requests.forget(each.id());
                requests.forget(each.witnessId());
                Pool.Entry entry = context.pool.find(each.id());
                if (entry != null) context.pool.remove(entry);
                context.pool.conflicts(each).forEach(context.pool::removeWithChildren);
            }
        refused.clear(); // what was too early may be right now
        for (Block block : removed.reversed())
            for (Transaction each : block.transactions())
                if (!each.isCoinbase() && !isKnown(each.id())) offer(each, null);
        for (Block block : added)
            for (Transaction each : block.transactions())
                orphans.takeChildren(each.id()).forEach(child -> offer(child.transaction(), child.source()));
    }

    void onGone(Peer peer) {
        requests.onGone(peer);
        orphans.onGone(peer);
    }

    void forgetOld() {
        orphans.forgetOld();
        for (Pool.Entry each : List.copyOf(context.pool.entries())) {
            if (context.now() - each.arrivedNanos < EXPIRY_NANOS) break; // in the order of arrival
            context.pool.removeWithChildren(each);
        }
    }
}
