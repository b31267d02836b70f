package dev.grapevine.sim;

import dev.grapevine.core.Address;
import java.util.HashMap;
import java.util.Map;

/**
 * The UDP side of a port mapping, as Linux's connection tracking does it for {@code docker run -p}. A flow that a peer
 * begins keeps the published port in both directions. A flow that the host begins leaves from another port, which only
 * that peer can answer, and only until the flow expires. While it lasts, that port also answers the peer's datagrams to
 * the published one. Linux avoids this by rewriting the peer's port, but not every NAT does.
 */
final class Nat {
    /** The source port of the flows that the host begins. */
    static final int TRANSLATED_PORT = 40_000;

    /** Linux's {@code nf_conntrack_udp_timeout}. */
    private static final long FLOW_NANOS = 30_000_000_000L;

    private record Flow(boolean isTranslated, long expiresNanos) {}

    private final Map<Address, Flow> flows = new HashMap<>(); // by peer; looked up, never iterated

    /** Returns the source address of a datagram that the host sends to {@code peer}. */
    Address translate(Address published, Address peer, long nowNanos) {
        return refresh(peer, true, nowNanos).isTranslated() ? published.withPort(TRANSLATED_PORT) : published;
    }

    /** Returns whether a datagram from {@code peer} to the published or the translated port reaches the host. */
    boolean admits(Address peer, int port, long nowNanos) {
        Flow flow = flows.get(peer);
        if (port == TRANSLATED_PORT && (flow == null || !flow.isTranslated() || flow.expiresNanos() <= nowNanos))
            return false;
        refresh(peer, false, nowNanos);
        return true;
    }

    private Flow refresh(Address peer, boolean isOutbound, long nowNanos) {
        Flow old = flows.get(peer);
        boolean isTranslated = old == null || old.expiresNanos() <= nowNanos ? isOutbound : old.isTranslated();
        Flow flow = new Flow(isTranslated, nowNanos + FLOW_NANOS);
        flows.put(peer, flow);
        return flow;
    }
}
