/** The bytes between Cassandra's nodes: handshake, frames, messages and the gossip inside them. */
@NullMarked
package dev.grapevine.cassandra.wire;

import org.jspecify.annotations.NullMarked;
