package dev.grapevine.cli.inspect;

import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.output.PollOptions;
import dev.grapevine.stack.InspectionReport;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code grapevine watch}. */
@Command(
        name = "watch",
        description = "Print each member that joins, leaves, fails or returns, as a running node sees it.",
        mixinStandardHelpOptions = true,
        footer = {"  grapevine watch --addr 10.0.0.5:7946", "  grapevine watch --addr 10.0.0.5:7946 --json"})
public final class WatchCommand implements Callable<Integer> {
    private static final String REAPED = "reaped";
    private static final int MAX_REPORTED_CHANGES = 1_000; // most recent changes kept for --report

    @Mixin
    private TargetNode target = new TargetNode();

    @Mixin
    private PollOptions polling = new PollOptions(Duration.ofSeconds(1));

    @Mixin
    private Output output = new Output();

    private final List<Change> changes = new ArrayList<>();
    private @Nullable Map<String, InspectionReport.MemberInfo> lastPoll;

    /** The JSON document of one change; {@code before} is the earlier status, null for a new member. */
    private record Change(
            String time, String name, @Nullable String before, String status, String address, String why) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        polling.repeat(output, this::poll, Thread::sleep);
        return ExitCode.OK;
    }

    private void poll() throws IOException {
        InspectionReport report = target.fetchReport("", output);
        Map<String, InspectionReport.MemberInfo> previous = lastPoll;
        Map<String, InspectionReport.MemberInfo> current = new LinkedHashMap<>();
        for (InspectionReport.MemberInfo member : report.members()) current.put(member.name(), member);
        lastPoll = current;
        if (previous == null)
            output.printLine(
                    report.node() + " knows " + Numbers.count(report.memberCount(), "member") + "; changes follow");
        else compare(previous, current);
        if (output.hasReport())
            output.writeReport(
                    MembersCommand.page(report).records("Events", changes).html());
    }

    private void compare(
            Map<String, InspectionReport.MemberInfo> previous, Map<String, InspectionReport.MemberInfo> current) {
        for (InspectionReport.MemberInfo member : current.values()) {
            InspectionReport.MemberInfo old = previous.remove(member.name());
            if (old == null
                    || !old.status().equals(member.status())
                    || !old.address().equals(member.address())) printChange(old, member, member.status());
        }
        for (InspectionReport.MemberInfo reaped : previous.values()) printChange(reaped, reaped, REAPED);
    }

    private void printChange(
            InspectionReport.@Nullable MemberInfo old, InspectionReport.MemberInfo member, String status) {
        String time = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
        String why = status.equals(REAPED) ? "" : String.join("", member.why());
        Change change =
                new Change(time, member.name(), old == null ? null : old.status(), status, member.address(), why);
        if (output.isJson()) output.print(change, new Page(""));
        else
            output.printLine(Page.event(
                    time,
                    member.name(),
                    status,
                    "its address is " + member.address(),
                    why.isEmpty() ? List.of() : List.of(why)));
        if (changes.size() == MAX_REPORTED_CHANGES) changes.removeFirst();
        changes.add(change);
    }
}
