package dev.grapevine.cli.inspect;

import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.stack.InspectionReport;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code grapevine why}. */
@Command(
        name = "why",
        description = "Show the evidence for a member's status: who reported it alive, suspect or failed, and why.",
        mixinStandardHelpOptions = true,
        footer = "  grapevine why orders-2 --addr 10.0.0.5:7946")
public final class WhyCommand implements Callable<Integer> {
    @Parameters(paramLabel = "MEMBER", description = "The member's name.")
    private String member = "";

    @Mixin
    private TargetNode target = new TargetNode();

    @Mixin
    private Output output = new Output();

    @Override
    public Integer call() throws IOException {
        InspectionReport report = target.fetchReport(member, output);
        if (report.members().size() != 1)
            throw output.usageError(
                    report.node() + " knows no member '" + member + "': 'grapevine members' lists them");
        InspectionReport.MemberInfo known = report.members().getFirst();
        Page page = new Page(
                known.name() + " at " + known.address() + " is " + known.status() + ", according to " + report.node());
        known.why().forEach(page::text);
        return output.show(report, page, true);
    }
}
