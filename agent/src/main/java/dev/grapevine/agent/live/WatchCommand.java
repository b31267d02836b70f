package dev.grapevine.agent.live;

import dev.grapevine.agent.ExitCode;
import dev.grapevine.agent.report.Output;
import dev.grapevine.agent.report.Pace;
import dev.grapevine.agent.report.Page;
import dev.grapevine.node.Report;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code grapevine watch}. */
@Command(
        description = "Print each member that joins, leaves, fails or returns, as a running node sees it.",
        mixinStandardHelpOptions = true,
        footer = {"  grapevine watch --at 10.0.0.5:7946", "  grapevine watch --at 10.0.0.5:7946 --json"})
public final class WatchCommand implements Callable<Integer> {
    private static final String FORGOTTEN = "forgotten";

    @Mixin
    private Target target = new Target();

    @Mixin
    private Pace pace = new Pace(Duration.ofSeconds(1));

    @Mixin
    private Output output = new Output();

    private @Nullable Map<String, Report.Known> before;

    /** The JSON document of one change; {@code before} is the earlier status, null for a new member. */
    private record Change(
            Instant at, String name, @Nullable String before, String status, String address, String why) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        pace.keep(output, this::look, Thread::sleep);
        return ExitCode.DONE;
    }

    private void look() throws IOException {
        Report report = target.ask("", output);
        Map<String, Report.Known> known = before;
        Map<String, Report.Known> now = new LinkedHashMap<>();
        for (Report.Known each : report.members()) now.put(each.name(), each);
        before = now;
        if (known == null) {
            output.printLine(report.node() + " knows " + report.known() + " members; changes follow");
            return;
        }
        for (Report.Known each : now.values()) {
            Report.Known old = known.remove(each.name());
            if (old == null
                    || !old.status().equals(each.status())
                    || !old.address().equals(each.address())) show(old, each, each.status());
        }
        for (Report.Known gone : known.values()) show(gone, gone, FORGOTTEN);
    }

    private void show(Report.@Nullable Known old, Report.Known member, String status) throws IOException {
        Instant at = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        String why = status.equals(FORGOTTEN) ? "" : String.join("", member.why());
        Change change = new Change(at, member.name(), old == null ? null : old.status(), status, member.address(), why);
        String line = at + " " + member.name() + " at " + member.address() + " is " + status;
        output.show(change, new Page(why.isEmpty() ? line : line + ": " + why), true);
    }
}
