/** Cassandra's gossip on real sockets. Start with {@link dev.grapevine.cassandra.node.CassandraObserver}. */
@NullMarked
package dev.grapevine.cassandra.node;

import org.jspecify.annotations.NullMarked;
