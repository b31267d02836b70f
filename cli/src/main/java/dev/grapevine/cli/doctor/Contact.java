package dev.grapevine.cli.doctor;

import dev.grapevine.core.Address;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.stack.Diagnosis;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The first contact with an address: a request for the member's identity, over UDP and over TCP. */
record Contact(
        Address address,
        Attempt udp,
        Attempt tcp,
        @Nullable String refusal,
        @Nullable PeerIdentity certificate) {
    static Contact with(Address address, Client client) {
        CompletableFuture<Attempt> udp = client.ask(address, new Diagnosis.Identify(), false);
        CompletableFuture<Attempt> tcp = client.ask(address, new Diagnosis.Identify(), true);
        return new Contact(address, udp.join(), tcp.join(), client.refusal(), client.certificate());
    }

    /** Returns whether anything came back. */
    boolean hasBytes() {
        return udp.hasBytes() || tcp.hasBytes() || refusal != null;
    }

    /** Returns whether a member of the cluster has responded, if only to reject the request. */
    boolean hasResponse() {
        return udp.response() != null || tcp.response() != null;
    }

    /** Returns whether further requests must use TCP. UDP is preferred, because a proxy hides the source address. */
    boolean needsTcp() {
        return udp.response() == null;
    }

    Diagnosis.@Nullable Identity identity() {
        return needsTcp() ? tcp.identity() : udp.identity();
    }

    /** Returns whether no response was valid, and one was dropped for this reason. */
    boolean wasRejectedFor(Reason reason) {
        return !hasResponse() && (udp.rejection() == reason || tcp.rejection() == reason);
    }
}
