package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.management.HealthReport;
import dev.grapevine.management.ManagementRequest;
import java.io.IOException;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code grapevine health}. */
@Command(
        name = "health",
        description = "Show what is wrong with a node, since when, and the command that helps.",
        exitCodeList = {"0:healthy", "1:not healthy, or no answer", "2:usage error"},
        footer = {"  grapevine health --addr 10.0.0.5:7946", "  grapevine health --all --json"})
public final class HealthCommand extends ManagementCommand {

    @Option(names = "--all", description = "Ask all nodes, through this one.")
    private boolean all;

    @Override
    public Integer call() throws IOException {
        HealthReport report = ask(new ManagementRequest.Health(all));
        long healthy = report.members().stream()
                .filter(member -> member.reasons().isEmpty())
                .count();
        int asked = report.members().size() + report.unreachable().size();
        Page page = new Page(
                all
                        ? "Healthy: " + healthy + " of " + Numbers.count(asked, "member")
                        : "The health of " + report.node());
        for (HealthReport.MemberHealth member : report.members()) {
            page.outcome(
                    member.reasons().isEmpty(),
                    member.member() + " is " + member.status().toLowerCase(Locale.ROOT)
                            + (member.live() ? "" : ", not live") + (member.ready() ? "" : ", not ready"));
            for (HealthReport.Reason reason : member.reasons()) {
                page.text("  " + reason.kind() + " since " + reason.since() + ": " + reason.message());
                if (!reason.command().isEmpty()) page.text("    Try: " + reason.command());
            }
        }
        if (!report.left().isEmpty()) page.text("Left in the last ten minutes: " + String.join(", ", report.left()));
        addUnreachable(page, report.unreachable());
        report.unreachable().keySet().stream()
                .findFirst()
                .ifPresent(name -> page.text("Try: grapevine why " + name + " " + target.options()));
        return output.show(report, page, healthy == asked);
    }
}
