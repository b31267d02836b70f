package dev.grapevine.stack;

import dev.grapevine.recording.EntryDecoder;
import dev.grapevine.recording.EntryEncoder;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a node tells a tool about its cluster: texts and numbers, which the tool prints as they are.
 *
 * @param nameConflict why the node is kept out of its cluster; null if it is not
 * @param memberCount how many members the node knows
 * @param members those that the tool asked for; fewer than {@code known} if they are too many for one answer
 */
public record InspectionReport(
        String node,
        String address,
        @Nullable String nameConflict,
        int memberCount,
        List<MemberInfo> members,
        Map<String, Long> metrics) {
    /**
     * A member.
     *
     * @param why the evidence for its status, oldest first. In a list of all members it is empty for those that are
     *     alive, and else has the last piece
     */
    public record MemberInfo(String name, String status, String address, Map<String, String> tags, List<String> why) {}

    /** The report as bytes. */
    public byte[] encode() {
        return EntryEncoder.settings(this);
    }

    /** @throws dev.grapevine.recording.RecordingException if another version of the program made the report */
    public static InspectionReport decode(byte[] bytes) {
        return EntryDecoder.settings(bytes, InspectionReport.class);
    }
}
