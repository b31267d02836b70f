/** Bitcoin's peer-to-peer protocol: wire format, state machine, and {@code BitcoinNode} on real sockets. */
module dev.grapevine.bitcoin {
    requires static transitive org.jspecify;
    requires transitive dev.grapevine.core;
    requires transitive dev.grapevine;

    exports dev.grapevine.bitcoin;
    exports dev.grapevine.bitcoin.node;
}
