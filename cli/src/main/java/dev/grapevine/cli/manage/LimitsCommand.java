package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.management.CoordinationReport;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code grapevine limits}. */
@Command(
        name = "limits",
        description = "Show the rate limiters, and what each node has allowed and denied.",
        footer = {"  grapevine limits --addr 10.0.0.5:7946", "  grapevine limits logins --json"})
public final class LimitsCommand extends CoordinationCommand {
    LimitsCommand() {
        super(CoordinationReport.Part.LIMITS);
    }

    @Override
    Page page(CoordinationReport report) {
        long count = report.limiters().stream()
                .map(row -> List.of(row.group(), row.name()))
                .distinct()
                .count();
        return new Page(Numbers.count(count, "rate limiter") + " used in the last ten minutes")
                .records("Decisions", report.limiters());
    }
}
