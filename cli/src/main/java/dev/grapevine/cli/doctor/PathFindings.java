package dev.grapevine.cli.doctor;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.inspect.node.Attempt;
import dev.grapevine.management.IdentityReport;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.Reachability;
import org.jspecify.annotations.Nullable;

/** Turns what was observed about a path into findings. */
final class PathFindings {
    private static final int IPV4_AND_UDP_HEADER_BYTES = 28;
    private static final int IPV6_AND_UDP_HEADER_BYTES = 48;

    private PathFindings() {}

    /** Judges UDP from this host to a member that uses it. */
    static Finding udp(Contact contact) {
        if (contact.udp().hasBytes()) return Finding.ok("udp", contact.address() + " answers");
        if (!contact.tcp().hasBytes())
            return unreachable("udp", "no answer from " + contact.address(), contact.address());
        if (contact.identity() == null)
            return Finding.unknown("udp", "no answer, but the process may ignore this client or have transport=tcp");
        return udpBlocked("udp", contact.address());
    }

    /** Judges TCP from this host. */
    static Finding tcp(Contact contact) {
        Attempt<IdentityReport> tcp = contact.tcp();
        if (tcp.hasBytes()) return Finding.ok("tcp", contact.address() + " answers");
        String symptom = tcp.isConnected()
                ? "accepts connections but does not answer, like a proxy without a backend or a stalled process"
                : tcp.closeReason() == CloseReason.REFUSED
                        ? "refuses connections"
                        : tcp.closeReason() == CloseReason.UNREACHABLE ? "has no route from here" : "does not answer";
        String detail = contact.address() + " " + symptom;
        return contact.udp().hasBytes()
                ? Finding.degraded("tcp", "tcp-blocked", detail, tcpRemedy(contact.address()))
                : unreachable("tcp", detail, contact.address());
    }

    static Finding unreachable(String check, String detail, Address to) {
        return Finding.failed(
                check,
                "unreachable",
                detail,
                "Check that the member runs and binds this address, and open UDP and TCP port " + to.port()
                        + ". With TLS, 'grapevine health' tells whether a certificate is refused");
    }

    static Finding udpBlocked(String check, Address to) {
        return Finding.degraded(
                check,
                "udp-blocked",
                "UDP to " + to + " gets no answer",
                "Open UDP port " + to.port() + ", or set transport=tcp on all members");
    }

    static Finding tcpBlocked(String check, Address to) {
        return Finding.degraded(check, "tcp-blocked", "TCP to " + to + " gets no answer", tcpRemedy(to));
    }

    private static String tcpRemedy(Address to) {
        return "Open TCP port " + to.port() + "; until then large messages are slow";
    }

    /** Judges the packet size; {@code path} is null if it was not measured. */
    static Finding mtu(String check, @Nullable PathStatus path) {
        if (path == null || path.udp() != Reachability.WORKS) return Finding.unknown(check, "needs UDP");
        int bytes = path.maxPacketBytes();
        if (!path.isMtuReduced())
            return Finding.ok(check, "UDP payloads of " + bytes + " bytes pass, the configured maximum");
        int mtu = bytes + (path.address().v6() ? IPV6_AND_UDP_HEADER_BYTES : IPV4_AND_UDP_HEADER_BYTES);
        return Finding.degraded(
                check,
                "reduced-mtu",
                "UDP payloads of " + bytes + " bytes pass, larger ones are dropped (MTU about " + mtu + ")",
                "Set max-packet-bytes=" + bytes + ", or let IP fragments pass");
    }
}
