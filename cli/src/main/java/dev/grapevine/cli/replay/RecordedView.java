package dev.grapevine.cli.replay;

import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A node's membership view rebuilt from its recorded events, for recordings that cannot be replayed. */
final class RecordedView {
    private final Map<String, Member> members = new TreeMap<>();
    private final Map<String, List<Evidence>> evidenceByMember = new TreeMap<>();

    void add(MembershipEvent event) {
        if (!(event instanceof MemberChanged(var kind, Member member, var before, Evidence evidence))) return;
        if (kind == MembershipEvent.Kind.REAPED) members.remove(member.name());
        else members.put(member.name(), member);
        evidenceByMember
                .computeIfAbsent(member.name(), name -> new ArrayList<>())
                .add(evidence);
    }

    /** Returns all evidence about a member, oldest first. */
    List<Evidence> why(String member) {
        return evidenceByMember.getOrDefault(member, List.of());
    }

    /** Returns the last known state of each member that has a recorded change. */
    List<ReplayResult.MemberRow> members() {
        return members.values().stream()
                .map(member -> NodeReplayer.memberRow(member, why(member.name())))
                .toList();
    }
}
