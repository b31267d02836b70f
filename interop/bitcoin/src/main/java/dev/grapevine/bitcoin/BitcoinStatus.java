package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Network;
import java.util.List;

/**
 * What a node has.
 *
 * @param height of its best block
 * @param headers the height of the best header, whose block may be missing
 * @param blockBytes the size of the blocks held
 * @param waiting transactions that wait for a block
 * @param addresses of nodes that it could dial
 */
public record BitcoinStatus(
        Network network,
        int height,
        Hash tip,
        int headers,
        long blockBytes,
        int waiting,
        int addresses,
        List<BitcoinPeer> peers) {}
