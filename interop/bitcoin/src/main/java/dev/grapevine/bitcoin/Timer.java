package dev.grapevine.bitcoin;

/** The timers of a node. */
sealed interface Timer {
    /** Opens missing connections. */
    record Dial() implements Timer {}

    /** The handshake timeout. */
    record Handshake(Peer peer) implements Timer {}

    /** Sends the next ping. */
    record Ping(Peer peer) implements Timer {}

    /** Trickles the queued announcements to an outbound peer. */
    record Announce(Peer peer) implements Timer {}

    /** Trickles to all inbound peers at once, so that a spy gains nothing from many connections. */
    record AnnounceInbound() implements Timer {}

    /** Requests a transaction from the next peer that announced it. */
    record Fetch(Hash transaction) implements Timer {}

    /** Releases a transaction to all peers, since the canary has not rejected it. */
    record Release(Hash transaction) implements Timer {}

    /** Checks a peer's blocks in flight. */
    record BlockDownload(Peer peer) implements Timer {}

    /** Sends a {@code getheaders} that was throttled. */
    record RequestHeaders(Peer peer) implements Timer {}

    /** Flushes the queued addresses. */
    record Addresses(Peer peer) implements Timer {}

    /** Expires old state every minute, and advertises the local address once a day. */
    record Maintenance() implements Timer {}
}
