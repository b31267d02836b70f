package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Block;
import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Transaction;
import dev.grapevine.core.Address;
import dev.grapevine.core.Command;

/** What an application can ask of a node. Answers are {@link Boolean#TRUE} where nothing else is said. */
public sealed interface BitcoinCommand extends Command {
    /** Connect, and stay connected. */
    record Connect(Address address) implements BitcoinCommand {}

    /** End a link, or give up {@link Connect}. */
    record Disconnect(Address address) implements BitcoinCommand {}

    /** Relay a transaction of our own. It is refused with a reason that says why. */
    record Send(Transaction transaction) implements BitcoinCommand {}

    /** Relay a block of our own. It is refused with a reason that says why. */
    record SendBlock(Block block) implements BitcoinCommand {}

    /** Answered with {@link BitcoinStatus}. */
    record Status() implements BitcoinCommand {}

    /** Answered with a list of the newest {@link Spread}s, the newest first. */
    record Newest(int most) implements BitcoinCommand {}

    /** Answered with the {@link Spread} of one transaction or block; refused if nobody has mentioned it lately. */
    record Trace(Hash id) implements BitcoinCommand {}
}
