package dev.grapevine.bitcoin.wire;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** What peers say to each other. Layouts are in the order of the components; lists begin with their length. */
public sealed interface Message {
    /**
     * The first message of both sides.
     *
     * @param version the newest protocol the sender speaks; both use the lower one
     * @param time seconds since 1970
     * @param receiver as the sender sees it
     * @param nonce by which a node notices that it has dialled itself; 0 for none
     * @param agent the sender's program
     * @param height of its best block
     * @param relay whether it wants transactions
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

    /** Messages without a content. */
    enum Signal implements Message {
        /** Accepts the peer's version. */
        VERACK,
        /** Announce transactions to me by {@link Transaction#witnessId} (BIP 339). */
        WTXIDRELAY,
        /** Send me addresses as {@code addrv2} (BIP 155). */
        SENDADDRV2,
        /** Announce blocks to me by their headers (BIP 130). */
        SENDHEADERS,
        /** Which addresses do you know? */
        GETADDR,
        /** Which transactions wait for a block? (BIP 35) */
        MEMPOOL
    }

    /** Is anybody there? */
    record Ping(long nonce) implements Message {}

    /** Yes. */
    record Pong(long nonce) implements Message {}

    /**
     * Addresses of nodes, at most 1000.
     *
     * @param any whether they are in the newer form, with networks beyond IP
     */
    record Addresses(List<PeerAddress> addresses, boolean any) implements Message {}

    /** I have these. At most 50,000, as in the next two. */
    record Inv(List<Item> items) implements Message {}

    /** Give me these. */
    record GetData(List<Item> items) implements Message {}

    /** I do not have these, which you wanted. */
    record NotFound(List<Item> items) implements Message {}

    /**
     * Which headers follow the first of {@code known} that you have too? Up to 2000 come as {@link Headers}.
     *
     * @param known hashes of the sender's best chain, newest first, at most 101
     * @param stop the last one wanted; {@link Hash#ZERO} for as many as possible
     */
    record GetHeaders(List<Hash> known, Hash stop) implements Message {}

    /** The same, but up to 500 come as {@link Inv}. */
    record GetBlocks(List<Hash> known, Hash stop) implements Message {}

    /** Each header is followed by a zero. */
    record Headers(List<Header> headers) implements Message {}

    record BlockData(Block block) implements Message {}

    record TransactionData(Transaction transaction) implements Message {}

    /**
     * Announce only transactions that pay this much to me.
     *
     * @param satoshi for each 1000 virtual bytes (BIP 133)
     */
    record FeeFilter(long satoshi) implements Message {}

    /**
     * I read compact blocks.
     *
     * @param push whether to send each new block in that form without a question (BIP 152)
     */
    record SendCompact(boolean push, long version) implements Message {}

    /**
     * A block whose transactions the receiver probably has.
     *
     * @param shortIds the low 48 bits of a keyed hash for each transaction that is not in {@code given}
     * @param given transactions that the sender thinks the receiver lacks
     */
    record CompactBlock(Header header, long nonce, List<Long> shortIds, List<Given> given) implements Message {}

    /** A transaction and its place in the block. */
    record Given(int index, Transaction transaction) {}

    /**
     * Give me these transactions of a block.
     *
     * @param indexes ascending
     */
    record GetBlockTransactions(Hash block, List<Integer> indexes) implements Message {}

    /** The transactions in the order of the question. */
    record BlockTransactions(Hash block, List<Transaction> transactions) implements Message {}

    /**
     * An old form of complaint (BIP 61), which some programs still send.
     *
     * @param hash of what is refused
     */
    record Reject(
            String message,
            int code,
            String reason,
            @Nullable Hash hash) implements Message {}

    /** A message that we send encoded, or that came and means nothing to us; its content is dropped then. */
    record Raw(String command, byte[] payload) implements Message {}
}
