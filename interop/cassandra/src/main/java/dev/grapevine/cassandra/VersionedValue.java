package dev.grapevine.cassandra;

/**
 * The value of an application state.
 *
 * @param version from the node's single counter for all values and heartbeats; higher is newer
 */
public record VersionedValue(String value, int version) {}
