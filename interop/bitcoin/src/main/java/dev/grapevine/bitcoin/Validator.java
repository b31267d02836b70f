package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Transaction;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates scripts and signatures, which this library does not. It must be fast and depend only on its arguments.
 * Without a validator, each transaction from a peer is first offered to a single canary peer.
 */
@FunctionalInterface
public interface Validator {
    /** Accepts everything; for networks of trusted peers. */
    Validator TRUSTING = (transaction, spent) -> null;

    /**
     * Returns why a transaction is invalid, or null if it is valid. The sender of an invalid one is banned.
     *
     * @param spent the outputs spent by its inputs, in order; null for those that predate the stored blocks
     */
    @Nullable
    String validate(Transaction transaction, List<Transaction.@Nullable Output> spent);
}
