package dev.grapevine.history;

/** A defect of the network that the transport must work around. */
enum Degradation {
    UDP_DROPPED,
    TCP_DROPPED,
    TCP_REJECTED,
    SMALL_MTU,
    SIDECAR,
    PORT_MAPPING,
    PAIR_DISCONNECTED;

    boolean blocksTcp() {
        return this == TCP_DROPPED || this == TCP_REJECTED;
    }

    boolean blocksAProtocol() {
        return this == UDP_DROPPED || blocksTcp();
    }
}
