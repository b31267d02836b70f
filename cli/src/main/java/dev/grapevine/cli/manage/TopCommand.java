package dev.grapevine.cli.manage;

import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.PollOptions;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.OverviewReport;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code grapevine top}. */
@Command(
        name = "top",
        description = "Show a running node's counters and their rates.",
        footer = {
            "  grapevine top --addr 10.0.0.5:7946",
            "  grapevine top --addr 10.0.0.5:7946 --interval 10s --count 6 --json"
        })
public final class TopCommand extends ManagementCommand {
    @Mixin
    private PollOptions polling = new PollOptions(Duration.ofSeconds(1));

    private Map<String, Long> previous = Map.of();
    private long previousNanos;
    private String node = "";

    private record Row(String counter, long value, double perSecond) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        polling.repeat(output, this::poll, Thread::sleep);
        return ExitCode.OK;
    }

    private void poll() throws IOException {
        OverviewReport report = ask(new ManagementRequest.Overview(node));
        node = report.node(); // later polls request only this member, not the whole list
        long now = System.nanoTime();
        double seconds = (now - previousNanos) / 1e9;
        List<Row> rows = report.metrics().entrySet().stream()
                .filter(counter -> counter.getValue() != 0)
                .map(counter -> new Row(
                        counter.getKey(),
                        counter.getValue(),
                        Numbers.round((counter.getValue() - previous.getOrDefault(counter.getKey(), counter.getValue()))
                                / seconds)))
                .sorted(Comparator.comparing(Row::perSecond).reversed().thenComparing(Row::counter))
                .toList();
        previous = report.metrics();
        previousNanos = now;
        if (!polling.isOnce()) output.clear();
        output.show(MembersCommand.document(report), MembersCommand.page(report).records("Metrics", rows), true);
    }
}
