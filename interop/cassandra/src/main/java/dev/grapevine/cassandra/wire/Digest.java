package dev.grapevine.cassandra.wire;

import dev.grapevine.core.Address;

/**
 * A gossip digest: how much of an endpoint's state the sender has.
 *
 * @param generation the endpoint's start time in seconds since the epoch
 * @param maxVersion the highest version among its heartbeat and application states
 */
public record Digest(Address endpoint, int generation, int maxVersion) {}
