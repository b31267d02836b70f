/** Inspects a Cassandra cluster through gossip, CQL and JMX, without joining it. */
@NullMarked
package dev.grapevine.inspect.cassandra;

import org.jspecify.annotations.NullMarked;
