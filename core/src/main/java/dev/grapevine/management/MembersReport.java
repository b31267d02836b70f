package dev.grapevine.management;

import java.util.List;
import java.util.Map;

/**
 * A page of one member's member list, by name.
 *
 * @param next see {@link Paging}
 */
public record MembersReport(String node, List<MemberInfo> members, String next) {
    /**
     * One member.
     *
     * @param checks its node checks
     * @param evidence the latest for its status; empty if it is alive
     * @param successor the member that has replaced it after it failed; empty for none
     * @param suspectedBy those whose own probes it has not answered, as far as this is known; empty unless it is suspect or has failed
     * @param generation grows with each start of its process
     */
    public record MemberInfo(
            String name,
            String status,
            String address,
            Map<String, String> tags,
            List<CheckInfo> checks,
            String evidence,
            String successor,
            List<String> suspectedBy,
            long generation) {}
}
