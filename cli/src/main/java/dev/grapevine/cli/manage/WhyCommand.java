package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.WhyReport;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code grapevine why}. */
@Command(
        name = "why",
        description = "Show the evidence for a node's status: who reported it alive, suspect or failed, and why.",
        footer = {"  grapevine why orders-2 --addr 10.0.0.5:7946"})
public final class WhyCommand extends ManagementCommand {

    @Parameters(paramLabel = "MEMBER", description = "The node's name.")
    private String member = "";

    @Override
    public Integer call() throws IOException {
        WhyReport report = ask(new ManagementRequest.Why(member));
        Page page = new Page(member + " at " + report.member().address() + " is "
                + report.member().status() + ", according to " + report.witness());
        report.evidence().forEach(item -> page.text(item.message()));
        report.views()
                .forEach((status, members) -> page.text("Listed as " + status + " by "
                        + (status.equals(report.member().status())
                                ? Numbers.count(members.size(), "member")
                                : String.join(", ", members))
                        + "."));
        return output.show(report, addUnreachable(page, report.unreachable()), true);
    }
}
