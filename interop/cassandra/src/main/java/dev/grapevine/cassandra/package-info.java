/** Cassandra's gossip protocol as a deterministic state machine, with its failure detector and token ring. */
@NullMarked
package dev.grapevine.cassandra;

import org.jspecify.annotations.NullMarked;
