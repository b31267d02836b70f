/** The members and events of a Redis or Valkey cluster. */
@NullMarked
package dev.grapevine.redis;

import org.jspecify.annotations.NullMarked;
