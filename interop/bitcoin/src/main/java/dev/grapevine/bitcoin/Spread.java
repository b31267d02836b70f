package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.core.Address;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a transaction or a block came to this node and went on.
 *
 * @param firstMillis when the first peer announced it, milliseconds since 1970
 * @param heard who announced it, the first one first: the curve of its spread
 * @param requestedNanos when we requested it, after the first announcement; -1 if nobody had to be asked
 * @param delivered who delivered it, and when; null if nobody did
 * @param passed who requested it from us, in order; with {@code delivered} our part of the tree along which it travels
 * @param outcome such as {@code accepted}, {@code in block ...} or why it was refused; empty if it never arrived
 */
public record Spread(
        Hash id,
        boolean isBlock,
        int sizeBytes,
        long firstMillis,
        List<Heard> heard,
        long requestedNanos,
        @Nullable Heard delivered,
        List<Heard> passed,
        String outcome) {
    /** How a peer mentions something. */
    public enum Form {
        INV,
        HEADERS,
        COMPACT_BLOCK,
        /** The thing itself, without a request. */
        UNASKED,
        /** The thing itself, because somebody asked for it. */
        REQUESTED
    }

    /** @param afterNanos after the first announcement */
    public record Heard(Address peer, Form form, long afterNanos) {}
}
