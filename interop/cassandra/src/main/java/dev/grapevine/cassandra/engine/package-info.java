/** Cassandra's gossip protocol as a deterministic state machine, with its failure detector. */
@NullMarked
package dev.grapevine.cassandra.engine;

import org.jspecify.annotations.NullMarked;
