package dev.grapevine.bitcoin;

/** What a peer has done, for reports. */
final class PeerCounts {
    long bytesIn;
    long bytesOut;
    long announced; // transactions and blocks
    long first; // of these, before everybody else
    long lagNanos; // sum over the others: how long after the first peer
    long delivered;
    long deliveryNanos; // sum: from our request to the delivery
    long unanswered;
    long ignored; // messages that we do not read
    long latencyNanos = -1;
    String offence = "";
}
