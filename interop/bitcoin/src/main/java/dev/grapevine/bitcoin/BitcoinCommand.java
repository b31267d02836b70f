package dev.grapevine.bitcoin;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;

/** A command for a Bitcoin node. The result is {@link Boolean#TRUE} unless stated otherwise. */
public sealed interface BitcoinCommand extends Command {
    /** Connects to a peer and keeps reconnecting. */
    record Connect(Address address) implements BitcoinCommand {}

    /** Closes a connection and cancels any {@link Connect} for it. */
    record Disconnect(Address address) implements BitcoinCommand {}

    /** Relays a local transaction, or fails with the reason for its rejection. */
    record Send(Transaction transaction) implements BitcoinCommand {}

    /** Relays a local block, or fails with the reason for its rejection. */
    record SendBlock(Block block) implements BitcoinCommand {}

    /** Returns {@link BitcoinStatus}. */
    record Status() implements BitcoinCommand {}

    /** Returns a {@link NetworkReport}, or fails unless the node is set to {@link BitcoinSettings#listenOnly}. */
    record Report() implements BitcoinCommand {}

    /** Returns a list of the most recent {@link Propagation}s, newest first. */
    record Newest(int limit) implements BitcoinCommand {}

    /** Returns the {@link Propagation} of a transaction or block, or fails if it was not announced recently. */
    record Trace(Hash id) implements BitcoinCommand {}
}
