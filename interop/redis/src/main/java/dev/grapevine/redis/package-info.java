/**
 * The Redis Cluster protocol as a deterministic state machine: discovery, failure detection, slot ownership and
 * failover.
 */
@NullMarked
package dev.grapevine.redis;

import org.jspecify.annotations.NullMarked;
