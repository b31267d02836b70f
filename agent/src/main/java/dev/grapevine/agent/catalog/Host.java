package dev.grapevine.agent.catalog;

import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A node of the catalog: a member of the cluster, or an external host without an agent.
 *
 * @param addresses IP addresses, the main one first; for an external host one address or host name
 * @param checks the checks of the host as a whole, not counting the failure detector
 * @param member null for an external host
 * @param id what an external host was registered with; may be empty
 * @param taggedAddresses the further addresses that an external host was registered with, by label
 */
public record Host(
        String name,
        List<String> addresses,
        Map<String, String> meta,
        List<Check> checks,
        @Nullable Member member,
        String id,
        Map<String, String> taggedAddresses) {

    static Host of(Member member, List<Check> checks) {
        return new Host(
                member.name(),
                member.addresses().stream().map(Address::host).toList(),
                member.tags().asMap(),
                checks,
                member,
                "",
                Map.of());
    }

    public String address() {
        return addresses.getFirst();
    }

    /** Returns false if it is a member that has failed or left. */
    public boolean isLive() {
        return member == null || member.isLive();
    }

    public boolean isSuspect() {
        return member != null && member.status() == Status.SUSPECT;
    }

    /** Returns the worst status of its checks, or critical if it is not live. */
    public Health health() {
        return isLive() ? Health.of(checks) : Health.CRITICAL;
    }
}
