package dev.grapevine.bitcoin;

import dev.grapevine.core.Address;
import java.util.List;

/**
 * A snapshot of a peer and its statistics.
 *
 * @param latencyNanos the last ping round-trip time; -1 before the first
 * @param announced the transactions and blocks it announced
 * @param first how many of those it announced before any other peer
 * @param lagNanos its mean delay behind the first announcement
 * @param delivered the transactions and blocks it delivered
 * @param deliveryNanos its mean delivery time
 * @param timeouts the requests to it that timed out
 * @param ignored its messages of unsupported types
 * @param misbehavior its last protocol violation; empty if there was none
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
        long timeouts,
        long ignored,
        String misbehavior) {}
