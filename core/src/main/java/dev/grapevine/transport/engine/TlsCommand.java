package dev.grapevine.transport.engine;

import dev.grapevine.core.Command;

/** Tells a transport about changes of the driver's TLS configuration. */
public sealed interface TlsCommand extends Command {
    /** Replaces the rules, and evicts the peers that they no longer admit. */
    record SetAdmission(Admission admission) implements TlsCommand {}

    /**
     * This node has a new certificate, which it must show to each peer before the old one expires.
     *
     * @param distrustsPeers whether a CA may have been removed, so that nothing is accepted without a new handshake
     */
    record Reauthenticate(boolean distrustsPeers) implements TlsCommand {}
}
