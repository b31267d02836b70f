package dev.grapevine.node.management;

import dev.grapevine.management.ManagementException;
import dev.grapevine.management.RingsReport.RingInfo;
import dev.grapevine.management.RingsReport.RingMember;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.node.members.MemberList;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;

/** Plans a force-leave. It is safe if the removed members could do no harm even if they are only partitioned. */
record MemberRemoval(MemberList memberList, RingReports rings, PeerClient peers) {
    WritePlan plan(List<String> members) {
        Set<String> names = new TreeSet<>(members);
        if (names.isEmpty()) throw ManagementException.invalid("name a member");
        List<RingInfo> affected = rings.report("", "").rings().stream()
                .filter(ring -> names.stream().anyMatch(name -> has(ring, name)))
                .toList();
        List<String> risks = new ArrayList<>();
        for (String name : names) {
            Optional<Member> member = memberList.find(name);
            if (isOnlyOnDisk(name))
                risks.add(memberList.self() + " has not reached " + name
                        + " since its start, so it may be the one that is cut off");
            else if (member.isEmpty() && affected.stream().noneMatch(ring -> has(ring, name)))
                throw MemberReports.unknown(memberList, name);
            if (member.isPresent() && member.get().isLive())
                throw ManagementException.refused(
                        name + " is " + MemberReports.label(member.get().status())
                                + ", and would refute even a forced removal: stop its process, and wait until it has failed");
        }
        long failed = memberList.failed().size();
        int live = memberList.live();
        if (failed >= live)
            risks.add(memberList.self() + " reaches only " + live + " of " + (live + failed)
                    + " members, so it may be the one that is cut off");
        for (RingInfo ring : affected)
            if (ring.expected() > 0 && ring.ownedShare() == 0) // a lease proves that the quorum is on this side
            risks.add(
                        "ring " + ring.name()
                                + " has no quorum here: if it still runs on members that are only cut off, its keys get two owners. Make sure that their processes have ended");
        return new WritePlan(
                "remove " + PeerClient.list(names) + " from the cluster, with their services and node state"
                        + (affected.isEmpty()
                                ? ""
                                : ", and from the rings "
                                        + PeerClient.list(affected.stream()
                                                .map(RingInfo::name)
                                                .toList())),
                risks,
                affected.stream()
                        .flatMap(ring -> nextSteps(ring, names).stream())
                        .toList(),
                audit -> names.stream()
                        .flatMap(name -> remove(name, affected, audit).stream())
                        .toList());
    }

    /** A removal ends the wait for a member, but does not lower the majority that a ring needs to start again. */
    private static List<String> nextSteps(RingInfo ring, Set<String> removed) {
        if (!ring.status().equals(RingReports.STOPPED) || ring.expected() == 0) return List.of();
        List<String> steps = new ArrayList<>();
        int lacking = ring.arbiter() ? 0 : ring.lackingMembers();
        if (lacking > 0)
            steps.add("ring " + ring.name() + " stays stopped until you start " + lacking
                    + (lacking == 1 ? " more node" : " more nodes") + ", because it needs a majority of its size of "
                    + ring.expected());
        List<String> others = ring.absentMembers().stream()
                .filter(name -> !removed.contains(name))
                .toList();
        if (!others.isEmpty())
            steps.add("ring " + ring.name() + " may still wait for " + PeerClient.list(others)
                    + ": restart or remove them too");
        return steps;
    }

    private boolean isListed(String name) {
        return memberList
                .find(name)
                .filter(member -> member.status() != Status.LEFT)
                .isPresent();
    }

    private boolean isOnlyOnDisk(String name) {
        return memberList.find(name).isEmpty() && memberList.wasPeer(name);
    }

    private static boolean has(RingInfo ring, String name) {
        return ring.members().stream().anyMatch(member -> member.name().equals(name));
    }

    private List<String> remove(String name, List<RingInfo> affected, PeerRequest.Audit audit) {
        // Gossip spreads the removal of a failed member. If the member list has dropped it, the rings must be told.
        List<String> targets = isListed(name)
                ? List.of(memberList.self())
                : affected.stream()
                        .filter(ring -> has(ring, name))
                        .flatMap(ring -> ring.members().stream())
                        .map(RingMember::name)
                        .filter(member ->
                                memberList.find(member).filter(Member::isLive).isPresent())
                        .distinct()
                        .toList();
        if (isOnlyOnDisk(name))
            targets = memberList.all().stream()
                    .filter(Member::isLive)
                    .map(Member::name)
                    .toList();
        return peers.ask(targets, new PeerRequest.RemoveMember(name, audit))
                .describeErrors(name + " was not removed on");
    }

    /** Does this node's part. Idempotent, since gossip may have been faster. */
    void removeHere(String name) {
        try {
            memberList.forceLeave(name).join();
        } catch (CompletionException e) {
            if (isListed(name)) throw e;
        }
    }
}
