package dev.grapevine.bitcoin;

import dev.grapevine.core.Address;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What an observer knows about its peers.
 *
 * @param peers the connected peers
 * @param silent those of them that have not responded to a ping for five seconds
 * @param tips the tips that the others have confirmed in the last 15 seconds; first the one that most of them are at
 *     or on the way to
 * @param isDownloadingHeaders whether a peer is still sending the headers that lead to its tip
 * @param blocks the 10 newest, newest first
 * @param transactions the 20 newest, newest first
 * @param blockDelays null until a block that two peers announced is {@link #SPREADING_TIME} old
 * @param transactionDelays likewise
 * @param lookup null without {@link BitcoinSettings#lookFor}
 */
public record NetworkReport(
        List<BitcoinPeer> peers,
        List<Address> silent,
        List<Tip> tips,
        boolean isDownloadingHeaders,
        List<Propagation> blocks,
        List<Propagation> transactions,
        @Nullable Delays blockDelays,
        @Nullable Delays transactionDelays,
        @Nullable Lookup lookup) {
    /** How long an item is given to spread: six times Bitcoin Core's mean trickle delay to inbound peers. */
    public static final Duration SPREADING_TIME = Duration.ofSeconds(30);

    /**
     * The last block of some peers' active chain.
     *
     * @param timeSeconds the time in its header, since the epoch
     * @param commonHeight the height of the last block that it shares with the first tip of the report, which equals
     *     {@code height} if it is merely behind; -1 if the headers between them are not known
     * @param isNew whether it was first announced in the last five seconds
     */
    public record Tip(Hash hash, int height, long timeSeconds, int commonHeight, boolean isNew, List<Address> peers) {}

    /**
     * Percentiles of the time from an item's first announcement to each of its announcements, including the first.
     *
     * @param items the number of transactions or blocks measured
     */
    public record Delays(int items, long medianNanos, long p90Nanos) {}

    /**
     * The peers' latest responses to a request for one transaction. A node may withhold one that it has just received.
     *
     * @param wtxid null until a peer has sent the transaction
     * @param propagation null unless it was announced since the observer connected
     */
    public record Lookup(
            Hash txid,
            @Nullable Hash wtxid,
            List<Address> servedBy,
            List<Address> notFoundBy,
            @Nullable Propagation propagation) {}
}
