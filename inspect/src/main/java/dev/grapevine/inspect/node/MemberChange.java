package dev.grapevine.inspect.node;

import dev.grapevine.management.OverviewReport;
import dev.grapevine.management.OverviewReport.MemberInfo;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A member that has joined, left, failed, returned, restarted or moved between two reports of a node.
 *
 * @param before the earlier status; null for a new member
 * @param status the new status; {@code restarted} if a new process is alive in place of the old one, or {@code reaped} if the node no longer lists the member
 */
public record MemberChange(
        String time, String name, @Nullable String before, String status, String address, String why) {
    /** Returns the changes from one report to the next, with the current time. */
    public static List<MemberChange> between(OverviewReport previous, OverviewReport current) {
        String time = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
        Map<String, MemberInfo> remaining = new LinkedHashMap<>();
        for (MemberInfo member : previous.members()) remaining.put(member.name(), member);
        List<MemberChange> changes = new ArrayList<>();
        for (MemberInfo member : current.members()) {
            MemberInfo old = remaining.remove(member.name());
            boolean isNewProcess = old != null && old.generation() != member.generation();
            if (old == null
                    || isNewProcess
                    || !old.status().equals(member.status())
                    || !old.address().equals(member.address()))
                changes.add(new MemberChange(
                        time,
                        member.name(),
                        old == null ? null : old.status(),
                        isNewProcess && member.status().equals("alive") ? "restarted" : member.status(),
                        member.address(),
                        String.join("", member.why())));
        }
        for (MemberInfo gone : remaining.values())
            changes.add(new MemberChange(time, gone.name(), gone.status(), "reaped", gone.address(), ""));
        return changes;
    }
}
