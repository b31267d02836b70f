package dev.grapevine.cassandra;

import dev.grapevine.core.Address;

/**
 * The basis for an observer's conclusion.
 *
 * @param from the node whose message showed it
 * @param epochMillis when, by the observer's wall clock
 * @param reason a human-readable explanation
 */
public record Evidence(Address from, long epochMillis, String reason) {}
