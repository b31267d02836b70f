package dev.grapevine.cli.inspect;

import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Pace;
import dev.grapevine.stack.InspectionReport;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code grapevine top}. */
@Command(
        name = "top",
        description = "Show what a running node does: its counters, and how fast they grow.",
        mixinStandardHelpOptions = true,
        footer = {
            "  grapevine top --at 10.0.0.5:7946",
            "  grapevine top --at 10.0.0.5:7946 --every 10s --times 6 --json"
        })
public final class TopCommand implements Callable<Integer> {
    @Mixin
    private Target target = new Target();

    @Mixin
    private Pace pace = new Pace(Duration.ofSeconds(1));

    @Mixin
    private Output output = new Output();

    private Map<String, Long> before = Map.of();
    private long beforeNanos;
    private String node = "";

    private record Row(String counter, long value, double perSecond) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        pace.keep(output, this::look, Thread::sleep);
        return ExitCode.DONE;
    }

    private void look() throws IOException {
        InspectionReport report = target.ask(node, output);
        node = report.node(); // from now on without the list of the others
        long now = System.nanoTime();
        double seconds = (now - beforeNanos) / 1e9;
        List<Row> rows = report.metrics().entrySet().stream()
                .filter(each -> each.getValue() != 0)
                .map(each -> new Row(
                        each.getKey(),
                        each.getValue(),
                        Numbers.round(
                                (each.getValue() - before.getOrDefault(each.getKey(), each.getValue())) / seconds)))
                .sorted(Comparator.comparing(Row::perSecond).reversed().thenComparing(Row::counter))
                .toList();
        before = report.metrics();
        beforeNanos = now;
        if (!pace.isOnce()) output.clear();
        output.show(report, MembersCommand.page(report).records("Counters", rows), true);
    }
}
