/** The Serf and memberlist protocols: wire format, state machine, and {@code SerfNode} on real sockets. */
module dev.grapevine.serf {
    requires static transitive org.jspecify;
    requires transitive dev.grapevine.core;
    requires transitive dev.grapevine;
    requires com.google.re2j;

    exports dev.grapevine.serf;
    exports dev.grapevine.serf.node;
    exports dev.grapevine.serf.types;
}
