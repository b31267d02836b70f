package dev.grapevine.cli.inspect;

import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Pace;
import dev.grapevine.cli.output.Page;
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
        footer = {"  grapevine watch --at 10.0.0.5:7946", "  grapevine watch --at 10.0.0.5:7946 --json"})
public final class WatchCommand implements Callable<Integer> {
    private static final String FORGOTTEN = "forgotten";
    private static final int REPORTED = 1_000; // the latest changes

    @Mixin
    private Target target = new Target();

    @Mixin
    private Pace pace = new Pace(Duration.ofSeconds(1));

    @Mixin
    private Output output = new Output();

    private final List<Change> changes = new ArrayList<>();
    private @Nullable Map<String, InspectionReport.MemberInfo> before;

    /** The JSON document of one change; {@code before} is the earlier status, null for a new member. */
    private record Change(String at, String name, @Nullable String before, String status, String address, String why) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        pace.keep(output, this::look, Thread::sleep);
        return ExitCode.DONE;
    }

    private void look() throws IOException {
        InspectionReport report = target.ask("", output);
        Map<String, InspectionReport.MemberInfo> known = before;
        Map<String, InspectionReport.MemberInfo> now = new LinkedHashMap<>();
        for (InspectionReport.MemberInfo each : report.members()) now.put(each.name(), each);
        before = now;
        if (known == null)
            output.printLine(
                    report.node() + " knows " + Numbers.count(report.memberCount(), "member") + "; changes follow");
        else compare(known, now);
        if (output.isReported())
            output.writeReport(MembersCommand.page(report)
                    .records("What happened", changes)
                    .html());
    }

    private void compare(Map<String, InspectionReport.MemberInfo> known, Map<String, InspectionReport.MemberInfo> now) {
        for (InspectionReport.MemberInfo each : now.values()) {
            InspectionReport.MemberInfo old = known.remove(each.name());
            if (old == null
                    || !old.status().equals(each.status())
                    || !old.address().equals(each.address())) show(old, each, each.status());
        }
        for (InspectionReport.MemberInfo gone : known.values()) show(gone, gone, FORGOTTEN);
    }

    private void show(InspectionReport.@Nullable MemberInfo old, InspectionReport.MemberInfo member, String status) {
        String at = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
        String why = status.equals(FORGOTTEN) ? "" : String.join("", member.why());
        Change change = new Change(at, member.name(), old == null ? null : old.status(), status, member.address(), why);
        if (output.isJson()) output.print(change, new Page(""));
        else
            output.printLine(Page.event(
                    at,
                    member.name(),
                    status,
                    "its address is " + member.address(),
                    why.isEmpty() ? List.of() : List.of(why)));
        if (changes.size() == REPORTED) changes.removeFirst();
        changes.add(change);
    }
}
