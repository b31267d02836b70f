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
final class Inspections {
    private static final int MOST_MEMBERS = 20_000; // per response; about 5 MB
    private static final int MOST_WAITING = 64;
    private static final byte[] REFUSED = {};

    private final Grapevine node;
    private final Driver driver;
    private final Lanes lanes;
    private final boolean allowed;
    private final AtomicInteger waiting = new AtomicInteger();

    Inspections(Grapevine node, Driver driver, Lanes lanes, boolean allowed) {
        this.node = node;
        this.driver = driver;
        this.lanes = lanes;
        this.allowed = allowed;
    }

    /** Called on the event loop. Requests beyond the queue limit are dropped, and the client times out. */
    void asked(InspectionRequested question) {
        if (waiting.get() >= MOST_WAITING) return;
        waiting.incrementAndGet();
        lanes.execute("inspections", () -> {
            waiting.decrementAndGet();
            byte[] report = allowed ? report(question.member()).encode() : REFUSED;
            driver.command(new NodeCommand.RespondToInspection(question.stream(), report));
        });
    }

    private InspectionReport report(String wanted) {
        List<Member> all = node.members();
        List<InspectionReport.MemberInfo> shown = all.stream()
                .filter(each -> wanted.isEmpty() || each.name().equals(wanted))
                .limit(MOST_MEMBERS)
                .map(each -> known(each, !wanted.isEmpty()))
                .toList();
        String address = node.member(node.name())
                .map(Member::address)
                .orElse(node.address())
                .toString();
        return new InspectionReport(
                node.name(), address, node.problem().orElse(null), all.size(), shown, node.counters());
    }

    private InspectionReport.MemberInfo known(Member member, boolean whole) {
        List<Evidence> why = whole || member.status() != Status.ALIVE ? node.why(member.name()) : List.of();
        return new InspectionReport.MemberInfo(
                member.name(),
                member.status().name().toLowerCase(Locale.ROOT),
                member.address().toString(),
                member.tags().asMap(),
                why.stream()
                        .skip(whole ? 0 : Math.max(0, why.size() - 1))
                        .map(Evidence::describe)
                        .toList());
    }
}
