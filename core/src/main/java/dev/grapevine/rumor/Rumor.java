package dev.grapevine.rumor;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;

/**
 * A rumor that is new to this node. Each is published once, also on the node that wrote it.
 *
 * @param id unique, and equal on every node
 * @param payload do not change it
 * @param origin the name of the node that wrote it
 * @param from the member that sent it; this node's own address if it wrote the rumor
 * @param hops nodes that passed it on, 0 at its origin
 * @param atNanos when it arrived, nanoseconds since this node started
 */
public record Rumor(String id, byte[] payload, String origin, Address from, int hops, long atNanos) implements Event {}
