package dev.grapevine.cassandra.wire;

/**
 * One value that a node publishes of itself.
 *
 * @param version from the node's counter for all its values and heartbeats; newer is higher
 */
public record VersionedValue(String value, int version) {}
