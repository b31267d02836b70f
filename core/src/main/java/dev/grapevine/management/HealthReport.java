package dev.grapevine.management;

import java.util.List;
import java.util.Map;

/**
 * The health of members, as each reports it.
 *
 * @param unreachable why a member that has neither left nor been replaced is missing from {@code members}, by name
 * @param left the members that have left in the last ten minutes; a process may run on with a closed node
 */
public record HealthReport(
        String node, List<MemberHealth> members, Map<String, String> unreachable, List<String> left) {
    /** @param status {@code HEALTHY}, {@code DEGRADED} or {@code DOWN} */
    public record MemberHealth(
            String member, String status, boolean live, boolean ready, long stalenessMillis, List<Reason> reasons) {}

    /** A {@code NodeHealth.Reason}, with {@code since} in ISO 8601. */
    public record Reason(
            String kind, String feature, List<String> affected, String since, String message, String command) {}
}
