package dev.grapevine.cli.doctor;

import dev.grapevine.core.Address;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.inspect.node.Attempt;
import dev.grapevine.inspect.node.ClientTransport;
import dev.grapevine.management.IdentityReport;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The first contact with an address: a request for the member's identity, over UDP and over TCP. */
record Contact(
        Address address,
        Attempt<IdentityReport> udp,
        Attempt<IdentityReport> tcp,
        @Nullable String refusal,
        @Nullable PeerIdentity certificate) {
    static Contact with(Address address, ClientTransport client) {
        CompletableFuture<Attempt<IdentityReport>> udp = client.ask(address, new ManagementRequest.Identify(), false);
        CompletableFuture<Attempt<IdentityReport>> tcp = client.ask(address, new ManagementRequest.Identify(), true);
        return new Contact(address, udp.join(), tcp.join(), client.refusal(), client.certificate());
    }

    /** Returns whether anything came back. */
    boolean hasBytes() {
        return udp.hasBytes() || tcp.hasBytes() || refusal != null;
    }

    /** Returns whether a member of the cluster has responded, if only to reject the request. */
    boolean hasResponse() {
        return udp.hasResponse() || tcp.hasResponse();
    }

    /** Returns whether further requests must use TCP. UDP is preferred, because a proxy hides the source address. */
    boolean needsTcp() {
        return !udp.hasResponse();
    }

    @Nullable
    IdentityReport identity() {
        return needsTcp() ? tcp.report() : udp.report();
    }

    /** Returns whether no response was valid, and one was dropped for this reason. */
    boolean wasRejectedFor(Reason reason) {
        return !hasResponse() && (udp.rejection() == reason || tcp.rejection() == reason);
    }
}
