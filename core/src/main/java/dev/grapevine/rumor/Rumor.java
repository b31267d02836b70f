package dev.grapevine.rumor;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;

/**
 * A rumor that is new to this node. Each is published once, including on its origin.
 *
 * @param id unique, and the same on every node
 * @param payload must not be modified
 * @param origin the name of the node that published it
 * @param from the member that sent it; this node's own address at the origin
 * @param hops how often it was forwarded; 0 at its origin
 * @param atNanos arrival time on this node's monotonic clock
 */
public record Rumor(String id, byte[] payload, String origin, Address from, int hops, long atNanos) implements Event {}
