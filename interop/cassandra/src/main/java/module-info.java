/** Cassandra's gossip protocol: wire format, state machine, and {@code CassandraObserver} on real sockets. */
module dev.grapevine.cassandra {
    requires static transitive org.jspecify;
    requires transitive dev.grapevine.core;
    requires transitive dev.grapevine;
    requires org.lz4.java;

    exports dev.grapevine.cassandra;
    exports dev.grapevine.cassandra.node;
}
