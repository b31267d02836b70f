package dev.grapevine.management;

import java.util.List;
import java.util.Map;

/**
 * One member's list of members and its metrics, for which it asks nobody else.
 *
 * @param nameConflict why it is excluded from its cluster; empty if it is not
 * @param memberCount number of members that it knows
 * @param members the requested members; fewer than {@code memberCount} if they do not fit in one response
 */
public record OverviewReport(
        String node,
        String address,
        String nameConflict,
        int memberCount,
        List<MemberInfo> members,
        Map<String, Long> metrics) {
    /**
     * One member.
     *
     * @param why the evidence for its status, oldest first. In a list of all members it is empty for alive members and holds
     *     only the latest item for the others
     * @param generation grows with each start of its process
     */
    public record MemberInfo(
            String name, String status, String address, Map<String, String> tags, List<String> why, long generation) {}
}
