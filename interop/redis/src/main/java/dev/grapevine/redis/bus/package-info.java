/** The wire format of the Redis Cluster bus. */
@NullMarked
package dev.grapevine.redis.bus;

import org.jspecify.annotations.NullMarked;
