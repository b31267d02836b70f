package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Page;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.OverviewReport;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** {@code grapevine members}. */
@Command(
        name = "members",
        description = "List the nodes that a running node knows.",
        footer = {
            "  grapevine members --addr 10.0.0.5:7946",
            "  grapevine members --addr orders-0 --cluster shop --key-file shop.key --json"
        })
public final class MembersCommand extends ManagementCommand {
    /** The {@code --json} document; {@code nameConflict} is null if there is none. */
    record Document(
            String node,
            String address,
            @Nullable String nameConflict,
            int memberCount,
            List<OverviewReport.MemberInfo> members,
            Map<String, Long> metrics) {}

    static Document document(OverviewReport report) {
        return new Document(
                report.node(),
                report.address(),
                report.nameConflict().isEmpty() ? null : report.nameConflict(),
                report.memberCount(),
                report.members(),
                report.metrics());
    }

    @Override
    public Integer call() throws IOException {
        OverviewReport report = ask(new ManagementRequest.Overview(""));
        Page page = page(report).table("Members", List.of("name", "status", "address", "tags", "why"), rows(report));
        int missing = report.memberCount() - report.members().size();
        if (missing > 0) page.text("... and " + missing + " more (response truncated)");
        return output.show(document(report), page, true);
    }

    /** Returns a page whose title names the responding node, and that reports a name conflict if there is one. */
    static Page page(OverviewReport report) {
        Map<String, Long> counters = report.metrics();
        Page page = new Page(report.node() + " at " + report.address() + " knows " + report.memberCount()
                + (report.memberCount() == 1 ? " member: " : " members: ")
                + counters.entrySet().stream()
                        .filter(counter -> counter.getKey().startsWith("members_") && counter.getValue() > 0)
                        .map(counter ->
                                counter.getValue() + " " + counter.getKey().substring("members_".length()))
                        .collect(Collectors.joining(", ")));
        return report.nameConflict().isEmpty()
                ? page
                : page.outcome(false, "Excluded from the cluster: " + report.nameConflict());
    }

    private static List<List<String>> rows(OverviewReport report) {
        return report.members().stream()
                .map(member -> List.of(
                        member.name(),
                        member.status(),
                        member.address(),
                        member.tags().entrySet().stream().map(Object::toString).collect(Collectors.joining(" ")),
                        String.join("", member.why())))
                .toList();
    }
}
