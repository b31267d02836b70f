package dev.grapevine.bitcoin;

/** Per-peer statistics. */
final class PeerStats {
    long bytesIn;
    long bytesOut;
    long announced; // transactions and blocks
    long first; // announced before any other peer
    long lagNanos; // total delay behind the first announcement
    long delivered;
    long deliveryNanos; // total time from request to delivery
    long timeouts;
    long ignored; // messages of unsupported types
    long latencyNanos = -1;
    String misbehavior = "";
}
