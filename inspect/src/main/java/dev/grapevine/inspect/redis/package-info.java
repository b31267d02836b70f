/** Inspects a Redis or Valkey cluster as a client, and optionally as an observer on its bus. */
@NullMarked
package dev.grapevine.inspect.redis;

import org.jspecify.annotations.NullMarked;
