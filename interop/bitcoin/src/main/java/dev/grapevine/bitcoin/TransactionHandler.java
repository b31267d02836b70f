package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Transaction.Outpoint;
import dev.grapevine.bitcoin.Transaction.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Decides which transactions are accepted into the mempool. */
final class TransactionHandler {
    /** The minimum relay fee, in satoshi per 1000 virtual bytes. */
    static final long MIN_FEE_RATE = 100;

    private static final int MAX_VIRTUAL_BYTES = 100_000;
    private static final int MIN_BYTES = 65; // a 64-byte transaction could be confused with an inner merkle node
    private static final int MAX_DEPTH = 25;
    private static final long EXPIRY_NANOS = 14 * 24 * 60 * 60 * BitcoinContext.SECOND;

    private final BitcoinContext context;
    private final RollingFilter rejected;
    private final RollingFilter confirmed;
    private final Orphanage orphans;
    final TransactionRequests requests;

    TransactionHandler(BitcoinContext context) {
        this.context = context;
        this.rejected = context.newFilter(60_000);
        this.confirmed = context.newFilter(48_000);
        this.orphans = new Orphanage(context);
        this.requests = new TransactionRequests(context);
    }

    /** Returns whether a transaction is already known and need not be requested. */
    boolean isKnown(Hash hash) {
        return rejected.contains(hash)
                || confirmed.contains(hash)
                || context.mempool.find(hash) != null
                || orphans.contains(hash);
    }

    void onAnnounced(Peer peer, InventoryVector item) {
        peer.knownInventory.add(item.hash());
        Mempool.Entry entry = context.mempool.find(item.hash());
        if (entry != null) context.announcer.onPeerHas(peer, entry, true);
        if (context.settings.relaysTransactions() && !context.sync.isInitialDownload() && !isKnown(item.hash()))
            requests.add(peer, item);
    }

    /** Handles a transaction from a peer. Unsolicited ones are accepted, since some implementations send them. */
    void onDelivered(Peer peer, Transaction transaction) {
        peer.knownInventory.add(transaction.id());
        peer.knownInventory.add(transaction.witnessId());
        requests.onDelivered(peer, transaction);
        if (!context.settings.relaysTransactions()
                || context.sync.isInitialDownload()
                || isKnown(transaction.witnessId())) return;
        String error = transaction.isCoinbase() ? "coinbase outside a block" : transaction.validate();
        if (error == null) {
            offer(transaction, peer);
        } else {
            reject(transaction, peer, error);
            context.peers.misbehaving(peer, 100, transaction + ": " + error);
        }
    }

    /**
     * Validates a transaction and adds it to the mempool or the orphanage. Returns why it was not accepted, or null.
     */
    @Nullable
    String offer(Transaction transaction, @Nullable Peer source) {
        if (!context.settings.relaysTransactions())
            return context.settings.listenOnly
                    ? "this node only listens"
                    : "this node relays no transactions on a public network without a validator";
        if (context.mempool.find(transaction.id()) != null) {
            rejected.add(transaction.witnessId());
            return "already in the mempool with a different witness";
        }
        if (transaction.virtualBytes() > MAX_VIRTUAL_BYTES)
            return reject(transaction, source, "it has " + transaction.virtualBytes() + " virtual bytes");
        Validator validator = context.settings.validator;
        List<@Nullable Output> spent = new ArrayList<>();
        Set<Hash> missing = new java.util.LinkedHashSet<>();
        for (Outpoint input : transaction.inputs()) {
            Output output = context.utxos.find(input);
            if (output == null) output = context.mempool.output(input);
            if (output == null && validator != null && !context.utxos.isAvailable())
                output = validator.findOutput(input);
            if (output == null) missing.add(input.transaction());
            spent.add(output);
        }
        if (!missing.isEmpty() && context.utxos.isAvailable()) {
            if (missing.stream().anyMatch(input -> confirmed.contains(input) || context.mempool.find(input) != null))
                return reject(transaction, source, "its inputs are already spent");
            if (source != null) orphans.add(transaction, source, missing);
            return "its inputs are unknown";
        }
        long fee = missing.isEmpty() ? fee(transaction, spent) : -1;
        String reason = checkPolicy(transaction, fee, missing.isEmpty());
        if (reason != null) return reject(transaction, source, reason);
        String error = validator == null ? null : validator.validate(transaction, spent);
        if (error != null) {
            if (source != null) context.peers.misbehaving(source, 100, transaction + ": " + error);
            return reject(transaction, source, error);
        }
        for (Mempool.Entry conflict : context.mempool.conflicts(transaction)) {
            context.mempool.removeWithDescendants(conflict);
            context.publish(new BitcoinEvent.Replaced(conflict.transaction.id(), transaction.id()));
        }
        Mempool.Entry entry = context.mempool.add(transaction, fee, context.now(), source);
        if (!context.mempool.contains(entry)) return reject(transaction, source, "the mempool is full");
        context.propagation.onAccepted(entry);
        context.announcer.add(entry);
        orphans.takeChildren(transaction.id()).forEach(orphan -> offer(orphan.transaction(), orphan.source()));
        return null;
    }

    private static long fee(Transaction transaction, List<@Nullable Output> spent) {
        long fee = 0;
        for (Output output : spent) if (output != null) fee += output.value();
        for (Output output : transaction.outputs()) fee -= output.value();
        return fee;
    }

    /** Checks relay policy. A violation is not a consensus error, so the peer is not penalized. */
    private @Nullable String checkPolicy(Transaction transaction, long fee, boolean feeIsKnown) {
        int bytes = transaction.virtualBytes();
        if (transaction.stripped().length < MIN_BYTES) return "it is too short";
        if (context.mempool.depth(transaction) >= MAX_DEPTH) return "too many unconfirmed ancestors";
        if (feeIsKnown && fee * 1_000 / bytes < MIN_FEE_RATE)
            return "its fee is " + fee + " satoshi for " + bytes + " bytes";
        return ReplacementPolicy.check(context.mempool, transaction, fee);
    }

    /** Remembers the transaction as rejected, so that it is not requested again. Returns {@code reason}. */
    String reject(Transaction transaction, @Nullable Peer source, String reason) {
        rejected.add(transaction.witnessId());
        context.propagation.onRejected(transaction, reason);
        context.publish(new BitcoinEvent.Rejected(transaction.id(), source == null ? null : source.address, reason));
        return reason;
    }

    /** Updates the mempool after blocks were connected or disconnected. */
    void onChainChange(List<Block> removed, List<Block> added) {
        if (!removed.isEmpty()) confirmed.clear();
        for (Block block : added)
            for (Transaction transaction : block.transactions()) {
                confirmed.add(transaction.id());
                confirmed.add(transaction.witnessId());
                requests.forget(transaction.id());
                requests.forget(transaction.witnessId());
                Mempool.Entry entry = context.mempool.find(transaction.id());
                if (entry != null) context.mempool.remove(entry);
                context.mempool.conflicts(transaction).forEach(context.mempool::removeWithDescendants);
            }
        rejected.clear(); // a rejected transaction may be valid on the new tip
        for (Block block : removed.reversed())
            for (Transaction transaction : block.transactions())
                if (!transaction.isCoinbase() && !isKnown(transaction.id())) offer(transaction, null);
        for (Block block : added)
            for (Transaction transaction : block.transactions())
                orphans.takeChildren(transaction.id()).forEach(child -> offer(child.transaction(), child.source()));
    }

    void onDisconnect(Peer peer) {
        requests.onDisconnect(peer);
        orphans.onDisconnect(peer);
    }

    void expire() {
        orphans.expire();
        for (Mempool.Entry entry : List.copyOf(context.mempool.entries())) {
            if (context.now() - entry.arrivedNanos < EXPIRY_NANOS) break; // entries are in arrival order
            context.mempool.removeWithDescendants(entry);
        }
    }
}
