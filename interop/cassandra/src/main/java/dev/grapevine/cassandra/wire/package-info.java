/** Cassandra's internode wire format: handshake, frames, messages and gossip payloads. */
@NullMarked
package dev.grapevine.cassandra.wire;

import org.jspecify.annotations.NullMarked;
