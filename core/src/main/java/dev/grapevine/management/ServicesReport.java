package dev.grapevine.management;

import java.util.List;
import java.util.Map;

/**
 * A page of the service instances in one member's replica, by service and member.
 *
 * @param current false if the replica may lack writes of others
 * @param total the number of instances on all pages
 * @param next see {@link Paging}
 */
public record ServicesReport(String node, boolean current, List<Instance> instances, long total, String next) {
    /**
     * One instance.
     *
     * @param memberStatus {@code replaced} for a failed member that has a successor, and {@code external} for a host that
     *     is no member
     * @param port 0 for none
     * @param health {@code passing}, {@code warning} or {@code critical}
     * @param problems the checks that do not pass, with their output
     */
    public record Instance(
            String service,
            String id,
            String member,
            String memberStatus,
            String address,
            int port,
            List<String> tags,
            String health,
            List<String> problems,
            Map<String, String> metadata,
            List<CheckInfo> checks) {}
}
