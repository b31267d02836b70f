package dev.grapevine.node.management;

import dev.grapevine.core.RingMembership;
import dev.grapevine.internal.OpenRing;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.RingsReport;
import dev.grapevine.management.RingsReport.RingInfo;
import dev.grapevine.management.RingsReport.RingMember;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.ring.LocalRing;
import dev.grapevine.node.ring.RingRegistry;
import dev.grapevine.ring.RingMembers;
import dev.grapevine.ring.RingView;
import dev.grapevine.stack.Arguments;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Reports the cluster's rings. Only a member itself knows what it owns, so all that take part are asked. */
record RingReports(MemberList memberList, RingRegistry rings, Supplier<List<RingView>> views, PeerClient peers) {
    static final String STOPPED = "stopped";

    /**
     * One member's part in a ring.
     *
     * @param view with only those members that are not live, so that its size does not follow the ring's
     * @param token of the requested key; 0 if the ring has none, -1 if the member does not own the key
     */
    record Part(
            RingView view,
            int expected,
            boolean stable,
            double share,
            long token,
            String unavailable,
            List<String> warnings) {}

    record OpenRings(List<Part> parts) {}

    /** What is known about one ring, by member. */
    private record Facts(Map<String, OpenRing> announced, Map<String, Part> parts) {
        Facts() {
            this(new TreeMap<>(), new TreeMap<>());
        }
    }

    OpenRings own(String key) {
        return new OpenRings(views.get().stream().map(view -> part(view, key)).toList());
    }

    private Part part(RingView view, String key) {
        LocalRing ring = Objects.requireNonNull(rings.find(view.ring()));
        MemberList.Snapshot members = memberList.snapshot();
        List<String> absent = view.members().stream()
                .filter(name -> !(members.find(name) instanceof Member member && member.isLive()))
                .toList();
        return new Part(
                new RingView(view.ring(), view.epoch(), view.quorum(), view.arbiter(), view.voters(), absent),
                ring.options().expectedMembers().orElse(ring.isExclusive() ? 1 : 0),
                ring.isStable(),
                ring.ownedShare(),
                !key.isEmpty() && ring.owns(key) ? ring.fencingToken(key).orElse(0) : -1,
                ring.unavailableReason().orElse(""),
                Stream.concat(ring.configWarning().stream(), ring.arbiterError().stream())
                        .toList());
    }

    RingsReport report(String name, String key) {
        if (!key.isEmpty()) Arguments.ringKey(key);
        var answers = peers.askLive(member -> !member.rings().isEmpty(), new PeerRequest.OwnRings(key));
        Map<Long, Facts> byId = new TreeMap<>();
        for (Member member : memberList.all())
            for (RingMembership entry : member.rings())
                if (member.status() != Status.LEFT && entry instanceof OpenRing ring)
                    byId.computeIfAbsent(ring.id(), id -> new Facts()).announced.put(member.name(), ring);
        answers.values().forEach((member, open) -> {
            for (Part part : open.parts)
                byId.computeIfAbsent(RingMembers.idOf(part.view.ring()), id -> new Facts())
                        .parts
                        .put(member, part);
        });
        List<RingInfo> selected = byId.entrySet().stream()
                .filter(ring -> name.isEmpty() || ring.getKey() == RingMembers.idOf(name))
                .map(ring -> describe(
                        name.isEmpty() ? "#" + Long.toHexString(ring.getKey()) : name,
                        ring.getValue(),
                        answers.errors()))
                .sorted(Comparator.comparing(RingInfo::name))
                .toList();
        if (selected.isEmpty() && !name.isEmpty())
            throw ManagementException.invalid("no member has a ring '" + name + "': 'grapevine rings' lists them");
        return new RingsReport(memberList.self(), selected, answers.errors());
    }

    private RingInfo describe(String fallbackName, Facts facts, Map<String, String> errors) {
        RingView latest = facts.parts.values().stream()
                .map(Part::view)
                .max(Comparator.comparingLong(RingView::epoch))
                .orElse(new RingView(fallbackName, 0, 0, false, List.of(), List.of()));
        Set<String> names = new TreeSet<>(facts.announced.keySet());
        Set<String> problems = new LinkedHashSet<>();
        Map<String, Long> keyOwners = new TreeMap<>();
        facts.parts.forEach((member, part) -> {
            if (part.view.epoch() == latest.epoch()) names.addAll(part.view.members());
            if (!part.unavailable.isEmpty()) problems.add(part.unavailable);
            problems.addAll(part.warnings);
            if (part.token >= 0) keyOwners.put(member, part.token);
        });
        if (facts.parts.isEmpty()) problems.add("none of its members has answered");
        int expected = IntStream.concat(
                        facts.announced.values().stream().mapToInt(OpenRing::expected),
                        facts.parts.values().stream().mapToInt(Part::expected))
                .max()
                .orElse(0);
        double owned = facts.parts.values().stream().mapToDouble(Part::share).sum();
        List<RingMember> members =
                names.stream().map(name -> member(name, facts, latest, errors)).toList();
        return new RingInfo(
                latest.ring(),
                status(facts, owned, errors),
                expected,
                latest.quorum(),
                latest.arbiter(),
                owned,
                members,
                List.copyOf(problems),
                keyOwners);
    }

    private RingMember member(String name, Facts facts, RingView latest, Map<String, String> errors) {
        Member member = memberList.snapshot().find(name);
        OpenRing announced = facts.announced.get(name);
        Part part = facts.parts.get(name);
        return new RingMember(
                name,
                member == null ? MemberReports.UNKNOWN : MemberReports.label(member.status()),
                latest.voters().contains(name),
                announced == null ? 0 : announced.weight(),
                part == null ? 0 : part.share,
                part == null ? errors.getOrDefault(name, "") : part.unavailable);
    }

    private static String status(Facts facts, double owned, Map<String, String> errors) {
        List<Part> parts = facts.parts.entrySet().stream()
                .filter(part -> facts.announced.containsKey(part.getKey()))
                .map(Map.Entry::getValue)
                .toList();
        long unavailable =
                parts.stream().filter(part -> !part.unavailable.isEmpty()).count();
        if (unavailable > 0) return unavailable == parts.size() ? STOPPED : "degraded";
        if (facts.announced.values().stream().allMatch(ring -> ring.weight() == 0)) return STOPPED;
        if (parts.isEmpty() || !Collections.disjoint(errors.keySet(), facts.announced.keySet()))
            return MemberReports.UNKNOWN;
        // The weight of a failed member takes no keys.
        if (facts.parts.keySet().stream()
                .map(facts.announced::get)
                .allMatch(ring -> ring == null || ring.weight() == 0)) return STOPPED;
        return owned >= 1 && parts.stream().allMatch(Part::stable) ? "running" : "rebalancing";
    }
}
