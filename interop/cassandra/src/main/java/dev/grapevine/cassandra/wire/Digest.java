package dev.grapevine.cassandra.wire;

import dev.grapevine.core.Address;

/**
 * How much somebody knows of an endpoint.
 *
 * @param generation when the endpoint was started, seconds since 1970
 * @param maxVersion the highest version of its values and its heartbeat
 */
public record Digest(Address endpoint, int generation, int maxVersion) {}
