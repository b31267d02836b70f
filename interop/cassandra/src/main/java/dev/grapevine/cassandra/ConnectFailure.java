package dev.grapevine.cassandra;

/** The reason why a node does not respond to an observer. */
public enum ConnectFailure {
    REFUSED("connection refused"),
    UNREACHABLE("unreachable"),
    HANDSHAKE_FAILED("handshake failed: only one side uses TLS, or this is not the storage port of Cassandra"),
    HANDSHAKE_TIMED_OUT(
            "accepts connections but does not respond: the process is paused or overloaded, or is not Cassandra"),
    TLS_REQUIRED("the node uses TLS but this observer does not"),
    UNSUPPORTED_VERSION("unsupported messaging version; Cassandra 4.0 or later is required"),
    NO_ECHO("no response: the node cannot connect back to this observer's address, or the local"
            + " clock is more than five minutes behind"),
    CLUSTER_MISMATCH("the node is up but ignores this observer's gossip: the cluster name or partitioner differs, or"
            + " its gossip is disabled"),
    NOT_GOSSIPING("the node is up but does not gossip: it is starting or stopping, or its gossip is disabled"),
    TIMED_OUT("stopped responding");

    private final String message;

    ConnectFailure(String message) {
        this.message = message;
    }

    /** Returns a description with likely causes, meant to follow the node's address. */
    public String message() {
        return message;
    }
}
