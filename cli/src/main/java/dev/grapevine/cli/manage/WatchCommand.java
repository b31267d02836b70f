package dev.grapevine.cli.manage;

import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.output.PollOptions;
import dev.grapevine.inspect.node.MemberChange;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.OverviewReport;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code grapevine watch}. */
@Command(
        name = "watch",
        description = "Print each node that joins, leaves, fails, returns or restarts, as a running node sees it.",
        footer = {"  grapevine watch --addr 10.0.0.5:7946", "  grapevine watch --addr 10.0.0.5:7946 --json"})
public final class WatchCommand extends ManagementCommand {
    private static final int MAX_REPORTED_CHANGES = 1_000; // most recent changes kept for --report

    @Mixin
    private PollOptions polling = new PollOptions(Duration.ofSeconds(1));

    private final List<MemberChange> changes = new ArrayList<>();
    private @Nullable OverviewReport previous;

    @Override
    public Integer call() throws IOException, InterruptedException {
        polling.repeat(output, this::poll, Thread::sleep);
        return ExitCode.OK;
    }

    private void poll() throws IOException {
        OverviewReport report = ask(new ManagementRequest.Overview(""));
        if (previous == null)
            output.printLine(
                    report.node() + " knows " + Numbers.count(report.memberCount(), "member") + "; changes follow");
        else MemberChange.between(previous, report).forEach(this::print);
        previous = report;
        if (output.hasReport())
            output.writeReport(
                    MembersCommand.page(report).records("Events", changes).html());
    }

    private void print(MemberChange change) {
        if (output.isJson()) output.print(change, new Page(""));
        else
            output.printLine(Page.event(
                    change.time(),
                    change.name(),
                    change.status(),
                    "its address is " + change.address(),
                    change.why().isEmpty() ? List.of() : List.of(change.why())));
        if (changes.size() == MAX_REPORTED_CHANGES) changes.removeFirst();
        changes.add(change);
    }
}
