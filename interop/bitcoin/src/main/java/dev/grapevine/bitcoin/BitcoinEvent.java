package dev.grapevine.bitcoin;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An event that a Bitcoin node publishes to the application. */
public sealed interface BitcoinEvent extends Event {
    /** A peer has completed the handshake. */
    record PeerConnected(BitcoinPeer peer) implements BitcoinEvent {}

    /** A connection was closed. */
    record PeerDisconnected(BitcoinPeer peer, String reason) implements BitcoinEvent {}

    /** A connection attempt failed. */
    record Unreachable(Address address, String reason) implements BitcoinEvent {}

    /** The first announcement of a transaction or a block. */
    record FirstAnnounced(Hash id, boolean isBlock, Address peer, Propagation.Form form) implements BitcoinEvent {}

    /**
     * A transaction entered the mempool and will be relayed.
     *
     * @param fee in satoshi; -1 if its inputs predate the stored blocks
     * @param source the peer that delivered it; null if it came from the application or from a disconnected block
     */
    record Accepted(
            Transaction transaction, long fee, @Nullable Address source) implements BitcoinEvent {}

    /** A transaction was rejected and is not relayed. */
    record Rejected(Hash transaction, @Nullable Address source, String reason) implements BitcoinEvent {}

    /** A transaction was replaced by a conflicting one. */
    record Replaced(Hash old, Hash transaction) implements BitcoinEvent {}

    /**
     * The best chain has a new tip.
     *
     * @param removed the disconnected blocks, newest first; empty unless there was a reorg
     * @param added the number of connected blocks
     */
    record TipChanged(Hash tip, int height, List<Hash> removed, int added) implements BitcoinEvent {}

    /** A peer did not deliver a requested transaction or block in time. */
    record RequestTimedOut(Address peer, Hash id) implements BitcoinEvent {}

    /**
     * A peer violated the protocol.
     *
     * @param total its ban score; at 100 it is disconnected
     */
    record Misbehaved(Address peer, String evidence, int points, int total) implements BitcoinEvent {}

    /** A peer sent addresses. */
    record AddressesLearned(Address from, List<PeerAddress> addresses) implements BitcoinEvent {}
}
