/** The messages of the Redis Cluster bus as they stand on the wire. */
@NullMarked
package dev.grapevine.redis.bus;

import org.jspecify.annotations.NullMarked;
