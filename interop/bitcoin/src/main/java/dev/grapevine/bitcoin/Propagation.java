package dev.grapevine.bitcoin;

import dev.grapevine.core.Address;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a transaction or block reached this node and was relayed further.
 *
 * @param isWitnessId whether {@code id} is a wtxid (BIP 339), which differs from the txid of a segwit transaction
 * @param firstMillis the time of the first announcement, in milliseconds since the epoch
 * @param announcements the announcements in order, which form its propagation curve
 * @param requestedNanos when we requested it, relative to the first announcement; -1 if we did not
 * @param delivered who delivered it and when; null if it never arrived
 * @param relayedTo the peers that fetched it from us, in order
 * @param outcome {@code accepted} or the reason for its rejection; empty if it never arrived
 */
public record Propagation(
        Hash id,
        boolean isBlock,
        boolean isWitnessId,
        int sizeBytes,
        long firstMillis,
        List<Observation> announcements,
        long requestedNanos,
        @Nullable Observation delivered,
        List<Observation> relayedTo,
        String outcome) {
    /** The message in which a peer made it known. */
    public enum Form {
        INV,
        HEADERS,
        COMPACT_BLOCK,
        /** The data itself, without a request. */
        UNSOLICITED,
        /** The data itself, in response to a request. */
        REQUESTED
    }

    /** One message from or to a peer, {@code afterNanos} after the first announcement. */
    public record Observation(Address peer, Form form, long afterNanos) {}
}
