package dev.grapevine.swim;

import dev.grapevine.core.Address;
import org.jspecify.annotations.Nullable;

/**
 * When and from which peer this node received an update. Rows from one message share an instance.
 *
 * @param atNanos on this node's clock
 * @param from the peer that sent it; null for this node itself
 * @param hops how often the update was forwarded
 */
record Provenance(long atNanos, @Nullable Address from, int hops) {}
