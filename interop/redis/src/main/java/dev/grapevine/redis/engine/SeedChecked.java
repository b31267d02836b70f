package dev.grapevine.redis.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;

/** An observer that has a cluster was told to meet a node. It does so only if that belongs to the same cluster. */
public record SeedChecked(Address bus, boolean isSameCluster) implements Event {}
