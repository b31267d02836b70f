package dev.grapevine.bitcoin;

import dev.grapevine.core.Address;
import java.util.List;

/**
 * What is known about a peer.
 *
 * @param latencyNanos the last round trip; -1 before the first
 * @param announced transactions and blocks that it announced
 * @param first how many of these it announced before all others
 * @param lagNanos how long after the first peer it announces on average
 * @param delivered transactions and blocks that it delivered
 * @param deliveryNanos how long that takes on average
 * @param unanswered requests that it did not answer in time
 * @param ignored messages that this node does not read
 * @param offence its last one, in words; empty if it has done no harm
 */
public record BitcoinPeer(
        Address address,
        boolean isInbound,
        String agent,
        int protocol,
        long services,
        int height,
        List<String> features,
        long openNanos,
        long latencyNanos,
        long bytesIn,
        long bytesOut,
        long announced,
        long first,
        long lagNanos,
        long delivered,
        long deliveryNanos,
        long unanswered,
        long ignored,
        String offence) {}
