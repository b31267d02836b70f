/** An observer that joins a running Redis or Valkey cluster over real sockets. */
@NullMarked
package dev.grapevine.redis.node;

import org.jspecify.annotations.NullMarked;
