package dev.grapevine;

import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.runtime.Driver;
import dev.grapevine.stack.InspectionReport;
import dev.grapevine.stack.NodeCommand;
import dev.grapevine.stack.NodeEvent.InspectionRequested;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;

/** Serves inspection requests from CLI tools, one at a time and off the event loop. */
final class InspectionHandler {
    private static final int MAX_MEMBERS = 20_000; // per response; about 5 MB
    private static final int MAX_QUEUED = 64;
    private static final byte[] REJECTED = {};

    private final Grapevine node;
    private final Driver driver;
    private final KeyedExecutor executor;
    private final boolean allowed;
    private final AtomicInteger queued = new AtomicInteger();

    InspectionHandler(Grapevine node, Driver driver, KeyedExecutor executor, boolean allowed) {
        this.node = node;
        this.driver = driver;
        this.executor = executor;
        this.allowed = allowed;
    }

    /** Called on the event loop. Requests beyond the queue limit are dropped, and the client times out. */
    void onRequest(InspectionRequested request) {
        if (queued.get() >= MAX_QUEUED) return;
        queued.incrementAndGet();
        executor.execute("inspections", () -> {
            queued.decrementAndGet();
            byte[] report = allowed ? report(request.member()).encode() : REJECTED;
            driver.command(new NodeCommand.RespondToInspection(request.stream(), report));
        });
    }

    private InspectionReport report(String memberName) {
        List<Member> all = node.members();
        List<InspectionReport.MemberInfo> selected = all.stream()
                .filter(member -> memberName.isEmpty() || member.name().equals(memberName))
                .limit(MAX_MEMBERS)
                .map(member -> describe(member, !memberName.isEmpty()))
                .toList();
        String address = node.member(node.name())
                .map(Member::address)
                .orElse(node.address())
                .toString();
        return new InspectionReport(
                node.name(),
                address,
                node.health()
                        .reason(NodeHealth.Kind.NAME_CONFLICT)
                        .map(NodeHealth.Reason::message)
                        .orElse(null),
                all.size(),
                selected,
                node.metrics());
    }

    private InspectionReport.MemberInfo describe(Member member, boolean allEvidence) {
        List<Evidence> evidence = allEvidence || member.status() != Status.ALIVE ? node.why(member.name()) : List.of();
        return new InspectionReport.MemberInfo(
                member.name(),
                member.status().name().toLowerCase(Locale.ROOT),
                member.address().toString(),
                member.tags().asMap(),
                evidence.stream()
                        .skip(allEvidence ? 0 : Math.max(0, evidence.size() - 1))
                        .map(Evidence::describe)
                        .toList());
    }
}
