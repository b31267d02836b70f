package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import java.util.List;

/**
 * A member that this node knew earlier, and can join through. Its address may belong to another application by now, so
 * only a process with its name accepts the join.
 *
 * @param name empty if it is not known, in which case any process of the cluster's name accepts
 */
public record KnownPeer(String name, Address address) {
    /** Returns one known peer for each address of the member. */
    public static List<KnownPeer> of(Member member) {
        return member.addresses().stream()
                .map(address -> new KnownPeer(member.name(), address))
                .toList();
    }
}
