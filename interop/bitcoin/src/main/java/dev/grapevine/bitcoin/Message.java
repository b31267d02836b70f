package dev.grapevine.bitcoin;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A peer-to-peer message. Fields are encoded in component order, and lists are length-prefixed. */
sealed interface Message {
    /**
     * The first message from each side.
     *
     * @param version the sender's highest protocol version; the lower of the two is used
     * @param time seconds since the epoch
     * @param receiver the receiver's address as the sender sees it
     * @param nonce detects connections to self; 0 for none
     * @param agent the sender's user agent
     * @param height the height of its best block
     * @param relay whether it wants transaction announcements
     */
    record Version(
            int version,
            long services,
            long time,
            PeerAddress receiver,
            PeerAddress sender,
            long nonce,
            String agent,
            int height,
            boolean relay)
            implements Message {}

    /** Messages without a payload. */
    enum Signal implements Message {
        /** Acknowledges the peer's version. */
        VERACK,
        /** Requests transaction announcements by {@link Transaction#witnessId} (BIP 339). */
        WTXIDRELAY,
        /** Requests addresses as {@code addrv2} (BIP 155). */
        SENDADDRV2,
        /** Requests block announcements as headers (BIP 130). */
        SENDHEADERS,
        /** Requests known addresses. */
        GETADDR,
        /** Requests the contents of the mempool (BIP 35). */
        MEMPOOL
    }

    record Ping(long nonce) implements Message {}

    record Pong(long nonce) implements Message {}

    /**
     * Up to 1000 node addresses.
     *
     * @param v2 whether this is {@code addrv2}, which supports non-IP networks
     */
    record Addresses(List<PeerAddress> addresses, boolean v2) implements Message {}

    /** Announces up to 50,000 transactions or blocks. */
    record Inv(List<InventoryVector> items) implements Message {}

    /** Requests up to 50,000 transactions or blocks. */
    record GetData(List<InventoryVector> items) implements Message {}

    /** Lists requested items that the sender does not have. */
    record NotFound(List<InventoryVector> items) implements Message {}

    /**
     * Requests up to 2000 {@link Headers} after the first locator hash that the receiver knows.
     *
     * @param locator hashes from the sender's best chain, newest first, at most 101
     * @param stop the last hash wanted; {@link Hash#ZERO} for as many as possible
     */
    record GetHeaders(List<Hash> locator, Hash stop) implements Message {}

    /** Like {@link GetHeaders}, but the response is an {@link Inv} of up to 500 blocks. */
    record GetBlocks(List<Hash> locator, Hash stop) implements Message {}

    /** On the wire, each header is followed by a transaction count of zero. */
    record Headers(List<Header> headers) implements Message {}

    record BlockData(Block block) implements Message {}

    record TransactionData(Transaction transaction) implements Message {}

    /**
     * Requests announcements only for transactions with at least this fee rate (BIP 133).
     *
     * @param satoshi per 1000 virtual bytes
     */
    record FeeFilter(long satoshi) implements Message {}

    /**
     * Signals support for compact blocks (BIP 152).
     *
     * @param highBandwidth whether new blocks should be sent in compact form without an announcement
     */
    record SendCompact(boolean highBandwidth, long version) implements Message {}

    /**
     * A block whose transactions the receiver probably has.
     *
     * @param shortIds a 48-bit keyed hash of each transaction that is not prefilled
     * @param prefilled transactions that the sender expects the receiver to lack
     */
    record CompactBlock(Header header, long nonce, List<Long> shortIds, List<PrefilledTransaction> prefilled)
            implements Message {}

    /** A transaction and its index in the block. */
    record PrefilledTransaction(int index, Transaction transaction) {}

    /**
     * Requests transactions of a block.
     *
     * @param indexes in ascending order
     */
    record GetBlockTransactions(Hash block, List<Integer> indexes) implements Message {}

    /** The response to {@link GetBlockTransactions}, in the requested order. */
    record BlockTransactions(Hash block, List<Transaction> transactions) implements Message {}

    /**
     * The deprecated reject message (BIP 61), which some implementations still send.
     *
     * @param hash the rejected transaction or block
     */
    record Reject(
            String message,
            int code,
            String reason,
            @Nullable Hash hash) implements Message {}

    /** An already encoded outgoing message, or an unsupported incoming one whose payload was discarded. */
    record Raw(String command, byte[] payload) implements Message {}
}
