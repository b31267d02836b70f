package dev.grapevine.redis.engine;

import dev.grapevine.core.Event;

/** The node table changed. Persist it and pass it to the {@link RedisMachine} after a restart. */
public record ConfigChanged(String nodesConf) implements Event {}
