package dev.grapevine.cli.replay;

import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Rebuilds a node's view of the members from its recorded events, for recordings that cannot be replayed. */
final class Findings {
    private final Map<String, Member> members = new TreeMap<>();
    private final Map<String, List<Evidence>> why = new TreeMap<>();

    void add(MembershipEvent event) {
        if (!(event instanceof MemberChanged(var kind, Member member, var before, Evidence evidence))) return;
        if (kind == MembershipEvent.Kind.REAPED) members.remove(member.name());
        else members.put(member.name(), member);
        why.computeIfAbsent(member.name(), name -> new ArrayList<>()).add(evidence);
    }

    /** All evidence about a member, oldest first. */
    List<Evidence> why(@Nullable String member) {
        return member == null ? List.of() : why.getOrDefault(member, List.of());
    }

    /** The last known state of each member. Members without a recorded change are missing. */
    List<ReplayResult.MemberLine> members() {
        return members.values().stream()
                .map(member -> NodeRun.line(member, why(member.name())))
                .toList();
    }
}
