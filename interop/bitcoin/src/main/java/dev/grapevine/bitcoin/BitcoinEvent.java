package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.PeerAddress;
import dev.grapevine.bitcoin.wire.Transaction;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What happens to a node and around it. */
public sealed interface BitcoinEvent extends Event {
    /** A peer has completed the handshake. */
    record PeerConnected(BitcoinPeer peer) implements BitcoinEvent {}

    /**
     * A link is gone.
     *
     * @param reason in words
     */
    record PeerDisconnected(BitcoinPeer peer, String reason) implements BitcoinEvent {}

    /** A link could not be opened. */
    record Unreachable(Address address, String reason) implements BitcoinEvent {}

    /** The first announcement of a transaction or a block. */
    record FirstHeard(Hash id, boolean isBlock, Address peer, Spread.Form form) implements BitcoinEvent {}

    /**
     * A transaction now waits for a block, and other peers will receive it.
     *
     * @param fee in satoshi; -1 if it spends what is older than the blocks held
     * @param source the peer that delivered it; null if it came from the application or from a block that lost its place
     */
    record Accepted(
            Transaction transaction, long fee, @Nullable Address source) implements BitcoinEvent {}

    /** A transaction is not relayed. */
    record Refused(Hash transaction, @Nullable Address source, String reason) implements BitcoinEvent {}

    /** A transaction gave way to one that spends the same and pays more, or was there first. */
    record Replaced(Hash old, Hash transaction) implements BitcoinEvent {}

    /**
     * The best chain has a new end.
     *
     * @param removed blocks that lost their place, the newest first; empty unless the chain was reorganised
     * @param added how many took their place or followed
     */
    record TipChanged(Hash tip, int height, List<Hash> removed, int added) implements BitcoinEvent {}

    /** A peer did not deliver in time what it had announced. */
    record Unanswered(Address peer, Hash id) implements BitcoinEvent {}

    /**
     * A peer broke a rule.
     *
     * @param total its points now; 100 end the link
     */
    record Misbehaved(Address peer, String evidence, int points, int total) implements BitcoinEvent {}

    /** A peer passed on addresses. */
    record AddressesLearned(Address from, List<PeerAddress> addresses) implements BitcoinEvent {}
}
