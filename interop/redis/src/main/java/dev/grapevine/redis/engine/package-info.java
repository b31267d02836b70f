/** The Redis Cluster protocol as a state machine: discovery, failure detection, slot ownership and failover. */
@NullMarked
package dev.grapevine.redis.engine;

import org.jspecify.annotations.NullMarked;
