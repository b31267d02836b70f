package dev.grapevine.bitcoin;

import java.util.List;

/**
 * A snapshot of a node's state.
 *
 * @param height the height of the best block
 * @param headers the height of the best header, whose block may be missing
 * @param blockBytes the size of the stored blocks
 * @param mempoolSize the number of transactions in the mempool
 * @param addresses the number of known node addresses
 */
public record BitcoinStatus(
        Network network,
        int height,
        Hash tip,
        int headers,
        long blockBytes,
        int mempoolSize,
        int addresses,
        List<BitcoinPeer> peers) {}
