package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Transaction;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Judges what this library does not: scripts and signatures. It must be quick and depend on its arguments alone. Without
 * one, the node offers each transaction of a peer to a single other peer first, and waits for that one's reaction.
 */
@FunctionalInterface
public interface Validator {
    /** Believes everything, for networks whose peers are trusted. */
    Validator TRUSTING = (transaction, spent) -> null;

    /**
     * What is wrong with a transaction, or null if nothing is. The peer that sent a wrong one is banned.
     *
     * @param spent the outputs that the inputs spend, in their order; null for those that are older than the blocks held
     */
    @Nullable
    String fault(Transaction transaction, List<Transaction.@Nullable Output> spent);
}
