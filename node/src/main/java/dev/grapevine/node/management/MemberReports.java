package dev.grapevine.node.management;

import dev.grapevine.NodeHealth;
import dev.grapevine.Service;
import dev.grapevine.ServiceRegistry;
import dev.grapevine.core.Address;
import dev.grapevine.management.CheckInfo;
import dev.grapevine.management.HealthReport;
import dev.grapevine.management.HistoryReport;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.MembersReport;
import dev.grapevine.management.OverviewReport;
import dev.grapevine.management.Paging;
import dev.grapevine.management.WhyReport;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.node.health.HealthMonitor;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.stack.Arguments;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Reports the health of members, and the evidence for their status. */
record MemberReports(
        MemberList memberList,
        HealthMonitor health,
        Supplier<? extends ServiceRegistry> services,
        PeerClient peers,
        Replacements replacements) {
    static final String UNKNOWN = "unknown";
    private static final int MAX_OVERVIEW_MEMBERS = 20_000; // about 5 MB

    /**
     * What one member knows about another.
     *
     * @param declaredMillis when it declared the present failure itself; {@link Long#MAX_VALUE} if it did not
     * @param probes how many the evidence has
     */
    record Account(
            WhyReport.MemberInfo member,
            long generation,
            long incarnation,
            Status status,
            long declaredMillis,
            int probes,
            List<WhyReport.Item> evidence) {}

    /** The latest record first, then the most direct evidence. */
    private static final Comparator<Account> BEST_FIRST = Comparator.comparingLong(Account::generation)
            .thenComparingLong(Account::incarnation)
            .thenComparing(Account::status)
            .reversed()
            .thenComparingLong(Account::declaredMillis)
            .thenComparingInt(account -> -account.probes)
            .thenComparingInt(account -> -account.evidence.size());

    static String label(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    MembersReport list(String status, Paging paging) {
        Map<String, String> successors = replacements.successors();
        PageCollector<Member> page = new PageCollector<>(paging);
        for (Member member : memberList.all())
            if (status.isEmpty() || label(member.status()).equals(status)) page.add(member.name(), member);
        return new MembersReport(
                memberList.self(),
                page.items().stream()
                        .map(member -> describe(member, successors))
                        .toList(),
                page.next());
    }

    private MembersReport.MemberInfo describe(Member member, Map<String, String> successors) {
        List<Evidence> evidence = member.status() == Status.ALIVE ? List.of() : memberList.why(member.name());
        return new MembersReport.MemberInfo(
                member.name(),
                label(member.status()),
                member.address().toString(),
                member.tags().asMap(),
                describe(services.get().nodeChecks(member.name())),
                evidence.isEmpty() ? "" : evidence.getLast().describe(),
                member.status() == Status.FAILED ? successors.getOrDefault(member.name(), "") : "",
                suspectedBy(member, evidence),
                member.generation());
    }

    /** Every node soon lists a suspect as such, but only the reporters and confirmers have probed it. */
    private static List<String> suspectedBy(Member member, List<Evidence> evidence) {
        return evidence.reversed().stream()
                .takeWhile(item -> item.status() == Status.SUSPECT || item.status() == Status.FAILED)
                .flatMap(item -> Stream.concat(Stream.of(item.source()), item.confirmers().stream()))
                .filter(name -> !name.isEmpty() && !name.equals(member.name()))
                .distinct()
                .sorted()
                .toList();
    }

    HistoryReport history(String member) {
        if (member.isEmpty()) return health.history();
        if (memberList.find(member).isEmpty()) throw unknown(memberList, member);
        var answers = peers.ask(List.of(member), new PeerRequest.OwnHistory());
        HistoryReport report = answers.values().get(member);
        if (report == null)
            throw ManagementException.refused(member + ": " + answers.errors().get(member));
        return report;
    }

    OverviewReport overview(String memberName, Address bound, Map<String, Long> metrics) {
        List<Member> all = memberList.all();
        List<OverviewReport.MemberInfo> selected = all.stream()
                .filter(member -> memberName.isEmpty() || member.name().equals(memberName))
                .limit(MAX_OVERVIEW_MEMBERS)
                .map(member -> summarize(member, !memberName.isEmpty()))
                .toList();
        String address = memberList
                .find(memberList.self())
                .map(Member::address)
                .orElse(bound)
                .toString();
        return new OverviewReport(
                memberList.self(),
                address,
                health.health()
                        .reason(NodeHealth.Kind.NAME_CONFLICT)
                        .map(NodeHealth.Reason::message)
                        .orElse(""),
                all.size(),
                selected,
                metrics);
    }

    private OverviewReport.MemberInfo summarize(Member member, boolean allEvidence) {
        List<Evidence> evidence =
                allEvidence || member.status() != Status.ALIVE ? memberList.why(member.name()) : List.of();
        return new OverviewReport.MemberInfo(
                member.name(),
                label(member.status()),
                member.address().toString(),
                member.tags().asMap(),
                evidence.stream()
                        .skip(allEvidence ? 0 : Math.max(0, evidence.size() - 1))
                        .map(Evidence::describe)
                        .toList(),
                member.generation());
    }

    static List<CheckInfo> describe(List<Service.Check> checks) {
        return checks.stream()
                .map(check -> new CheckInfo(
                        check.id(), check.name(), check.type(), label(check.health()), check.output(), check.notes()))
                .toList();
    }

    HealthReport health(boolean all) {
        if (!all) return new HealthReport(memberList.self(), List.of(ownHealth()), Map.of(), List.of());
        var answers = peers.askAll(new PeerRequest.OwnHealth());
        answers.errors().keySet().removeAll(replacements.successors().keySet());
        return new HealthReport(
                memberList.self(),
                List.copyOf(answers.values().values()),
                answers.errors(),
                memberList.all().stream()
                        .filter(member -> member.status() == Status.LEFT)
                        .map(Member::name)
                        .toList());
    }

    HealthReport.MemberHealth ownHealth() {
        NodeHealth now = health.health();
        return new HealthReport.MemberHealth(
                memberList.self(),
                now.status().name(),
                now.isLive(),
                now.isReady(),
                now.staleness().toMillis(),
                now.reasons().stream()
                        .map(reason -> new HealthReport.Reason(
                                reason.kind().name(),
                                reason.feature().name(),
                                reason.affected(),
                                reason.since().truncatedTo(ChronoUnit.SECONDS).toString(),
                                reason.message(),
                                reason.command()))
                        .toList());
    }

    /** Picks the best of all members' accounts, by a rule that does not depend on who asks. */
    WhyReport why(String member) {
        var answers = peers.askLive(new PeerRequest.OwnEvidence(Arguments.memberName(member)));
        Map.Entry<String, Account> best = answers.values().entrySet().stream()
                .filter(answer -> !answer.getValue().evidence.isEmpty())
                .min(Map.Entry.<String, Account>comparingByValue(BEST_FIRST)
                        .thenComparing(answer -> answer.getKey().equals(member))
                        .thenComparing(Map.Entry::getKey))
                .orElseThrow(() -> unknown(memberList, member));
        Map<String, List<String>> views = new TreeMap<>();
        answers.values()
                .forEach((name, account) -> views.computeIfAbsent(account.member.status(), status -> new ArrayList<>())
                        .add(name));
        return new WhyReport(best.getValue().member, best.getKey(), best.getValue().evidence, views, answers.errors());
    }

    static ManagementException unknown(MemberList memberList, String member) {
        return ManagementException.invalid(
                memberList.self() + " knows no member '" + member + "': 'grapevine members' lists them");
    }

    Account ownAccount(String name) {
        Member member = memberList.find(name).orElse(null);
        if (member == null)
            return new Account(
                    new WhyReport.MemberInfo(name, UNKNOWN, "", Map.of()),
                    0,
                    0,
                    Status.LEFT,
                    Long.MAX_VALUE,
                    0,
                    List.of());
        List<Evidence> evidence = memberList.why(name);
        long declaredMillis = evidence.reversed().stream()
                .takeWhile(item -> item.status() != Status.ALIVE)
                .filter(item -> item.status() == Status.FAILED && item.receivedFrom() == null)
                .mapToLong(Evidence::atMillis)
                .findFirst()
                .orElse(Long.MAX_VALUE);
        return new Account(
                new WhyReport.MemberInfo(
                        name,
                        label(member.status()),
                        member.address().toString(),
                        member.tags().asMap()),
                member.generation(),
                member.incarnation(),
                member.status(),
                declaredMillis,
                evidence.stream().mapToInt(item -> item.observations().size()).sum(),
                evidence.stream()
                        .map(item -> new WhyReport.Item(item.at().toString(), label(item.status()), item.describe()))
                        .toList());
    }
}
