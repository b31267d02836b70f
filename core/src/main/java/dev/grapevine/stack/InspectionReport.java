package dev.grapevine.stack;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A node's report to an inspection client: strings and numbers that the client prints as they are.
 *
 * @param nameConflict why the node is excluded from its cluster; null if it is not
 * @param memberCount number of members that the node knows
 * @param members the requested members; fewer than {@code memberCount} if they do not fit in one response
 */
public record InspectionReport(
        String node,
        String address,
        @Nullable String nameConflict,
        int memberCount,
        List<MemberInfo> members,
        Map<String, Long> metrics) {
    /**
     * One member.
     *
     * @param why the evidence for its status, oldest first. In a list of all members it is empty for alive members and
     *     holds only the latest item for the others
     */
    public record MemberInfo(String name, String status, String address, Map<String, String> tags, List<String> why) {}

    /** Encodes the report for a reply of message type 21. */
    public byte[] encode() {
        return InspectionCodec.encode(this);
    }

    /**
     * Decodes a report.
     *
     * @throws dev.grapevine.wire.MalformedPacketException if the bytes are not a report
     */
    public static InspectionReport decode(byte[] bytes) {
        return InspectionCodec.decode(bytes);
    }
}
