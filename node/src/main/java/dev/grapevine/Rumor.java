package dev.grapevine;

import java.time.Instant;

/**
 * A delivered rumor, from a peer or from this node.
 *
 * @param origin the name of the node that started it
 * @param value what that node passed
 * @param at when this node received it
 * @param <T> the type of the value
 */
public record Rumor<T>(String origin, T value, Instant at) {}
