package dev.grapevine.core;

import java.util.List;

/**
 * What a verified TLS certificate says about its holder (RFC 5280).
 *
 * @param subject the distinguished name as in RFC 2253, such as {@code CN=orders-1}; may be empty
 * @param alternativeNames its DNS names, URIs (such as a SPIFFE ID), IP addresses and email addresses
 * @param notAfterMillis when the first certificate of its chain expires, in epoch milliseconds
 */
public record PeerIdentity(String subject, List<String> alternativeNames, long notAfterMillis) {
    public PeerIdentity {
        alternativeNames = List.copyOf(alternativeNames);
    }
}
