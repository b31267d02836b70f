package dev.grapevine.grpc;

import dev.grapevine.membership.Member;
import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.Status;
import java.util.List;

/**
 * What a node knows of a service at one moment. The resolver passes it to the load balancer as an attribute.
 *
 * @param endpoints the healthy instances, each with its {@link #MEMBER}
 * @param problems why other healthy instances cannot be used
 * @param members all members of the cluster
 */
record Lookup(String service, List<EquivalentAddressGroup> endpoints, List<String> problems, List<Member> members) {
    static final Attributes.Key<Lookup> KEY = Attributes.Key.create("dev.grapevine.lookup");
    static final Attributes.Key<String> MEMBER = Attributes.Key.create("dev.grapevine.member");

    /** Returns the status of a call that found no instance; {@code where} continues the sentence. */
    Status unavailable(String where) {
        String reasons = problems.isEmpty() ? "" : ": " + String.join("; ", problems);
        return Status.UNAVAILABLE.withDescription("no healthy instance of service " + service + " " + where + reasons);
    }

    @Override
    public String toString() { // gRPC puts attributes into error messages
        return endpoints.size() + " healthy instances of service " + service
                + (problems.isEmpty() ? "" : " " + problems);
    }
}
