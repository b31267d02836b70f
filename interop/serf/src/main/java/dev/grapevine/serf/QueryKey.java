package dev.grapevine.serf;

/**
 * Identifies a query in a cluster.
 *
 * @param lTime its Lamport time
 * @param id unsigned 32 bits, random
 */
public record QueryKey(long lTime, long id) {}
