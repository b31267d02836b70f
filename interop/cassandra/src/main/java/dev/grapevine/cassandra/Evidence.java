package dev.grapevine.cassandra;

import dev.grapevine.core.Address;

/**
 * How the observer knows something.
 *
 * @param from the node whose message showed it
 * @param epochMillis when, by the observer's wall clock
 * @param fact a sentence for people
 */
public record Evidence(Address from, long epochMillis, String fact) {}
