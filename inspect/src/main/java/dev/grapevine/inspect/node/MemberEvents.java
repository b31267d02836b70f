package dev.grapevine.inspect.node;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.inspect.SnapshotDiff;
import dev.grapevine.management.MembersReport.MemberInfo;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Derives events from consecutive member lists, between which the whole cluster may have restarted. */
final class MemberEvents {
    private static final int MAX_UNLISTED = 10_000;

    /** The last generations of members that are no longer listed: the first node to restart knows none of the others. */
    private final LinkedHashMap<String, Long> unlisted = new LinkedHashMap<>();

    /** @param source the member whose list is {@code now} */
    List<ClusterEvent> between(List<MemberInfo> before, List<MemberInfo> now, String source) {
        Map<String, MemberInfo> remaining = new LinkedHashMap<>();
        for (MemberInfo member : before) remaining.put(member.name(), member);
        List<ClusterEvent> events = new ArrayList<>();
        for (MemberInfo member : now) {
            MemberInfo old = remaining.remove(member.name());
            Long generation = old == null ? unlisted.remove(member.name()) : Long.valueOf(old.generation());
            String status = old == null ? "unknown" : old.status();
            if (generation != null && member.generation() > generation) {
                events.add(event("restarted", member, "a new process has this name, at " + member.address(), ""));
                status = "alive";
            }
            if (!status.equals(member.status()))
                events.add(event(
                        SnapshotDiff.kind(status, member.status()),
                        member,
                        "its address is " + member.address(),
                        member.evidence()));
        }
        for (MemberInfo gone : remaining.values()) {
            boolean wasLive = List.of("alive", "suspect").contains(gone.status());
            String message = source + " no longer lists it; before, it " + (wasLive ? "was " : "had ") + gone.status();
            events.add(event(wasLive ? "vanished" : "reaped", gone, message, ""));
            unlisted.put(gone.name(), gone.generation());
            if (unlisted.size() > MAX_UNLISTED) unlisted.pollFirstEntry();
        }
        return events;
    }

    private static ClusterEvent event(String kind, MemberInfo member, String message, String evidence) {
        return new ClusterEvent(
                ClusterEvent.now(), kind, member.name(), message, evidence.isEmpty() ? List.of() : List.of(evidence));
    }
}
