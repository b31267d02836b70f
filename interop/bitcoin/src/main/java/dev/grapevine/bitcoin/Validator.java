package dev.grapevine.bitcoin;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates scripts and signatures, which this library does not. It must be fast and depend only on its arguments.
 * Without a validator, the node relays no transactions on public networks; on regtest it first offers each one to a
 * single canary peer.
 */
@FunctionalInterface
public interface Validator {
    /** Accepts everything; for networks of trusted peers. */
    Validator TRUSTING = (transaction, spent) -> null;

    /**
     * Returns why a transaction is invalid, or null if it is valid. The sender of an invalid one is banned.
     *
     * @param spent the outputs spent by its inputs, in order; null for those that neither the node nor {@link
     *     #findOutput} knows
     */
    @Nullable
    String validate(Transaction transaction, List<Transaction.@Nullable Output> spent);

    /**
     * Returns a confirmed, unspent output, or null if it is unknown. The node calls this when it has no UTXO set, as on
     * every public network. Without the outputs it cannot compute a fee, so it does not announce the transaction to
     * peers with a raised fee filter, and accepts a replacement only if that spends the same inputs.
     */
    default Transaction.@Nullable Output findOutput(Transaction.Outpoint outpoint) {
        return null;
    }
}
