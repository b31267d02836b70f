package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Hash;

/** What a node has to do later. */
sealed interface Timer {
    /** Open links that are missing. */
    record Dial() implements Timer {}

    /** The peer must have completed the handshake. */
    record Handshake(Peer peer) implements Timer {}

    /** See whether the peer still answers. */
    record Ping(Peer peer) implements Timer {}

    /** Announce what waits for this peer. */
    record Announce(Peer peer) implements Timer {}

    /** Announce what waits for all peers that dialled us, so that a spy with many links learns nothing more. */
    record AnnounceInbound() implements Timer {}

    /** Request a transaction from the next peer that has it. */
    record Fetch(Hash transaction) implements Timer {}

    /** Offer a transaction to everybody, since the first peer has not refused it. */
    record Widen(Hash transaction) implements Timer {}

    /** The peer must have delivered a block. */
    record Deliver(Peer peer) implements Timer {}

    /** The peer has announced blocks in a row, and must be asked for their headers. */
    record AskHeaders(Peer peer) implements Timer {}

    /** Pass on addresses. */
    record Addresses(Peer peer) implements Timer {}

    /** Tell our own address, and forget what is old. */
    record Daily() implements Timer {}
}
