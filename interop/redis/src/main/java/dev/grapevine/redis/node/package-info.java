/** A Java program as an observer inside a running Redis or Valkey cluster. */
@NullMarked
package dev.grapevine.redis.node;

import org.jspecify.annotations.NullMarked;
