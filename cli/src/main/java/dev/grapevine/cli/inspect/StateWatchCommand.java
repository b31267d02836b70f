package dev.grapevine.cli.inspect;

import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.output.PollOptions;
import dev.grapevine.management.EntriesReport;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.Paging;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code grapevine state watch}. */
@Command(
        name = "watch",
        description = "Print the entries that have changed from one poll to the next.",
        modelTransformer = Output.WithoutReport.class,
        footer = {"  grapevine state watch config", "  grapevine state watch sessions --prefix user/ --json"})
final class StateWatchCommand extends ManagementCommand {
    @Mixin
    private SelectionOptions selected = new SelectionOptions();

    @Mixin
    private PollOptions polling = new PollOptions(Duration.ofSeconds(1));

    private @Nullable Map<String, String> versions; // by key
    private String digest = "";

    /** @param values empty if the key was deleted or has expired */
    private record Change(String time, String key, List<EntriesReport.ValueInfo> values) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        polling.repeat(output, this::poll, Thread::sleep);
        return ExitCode.OK;
    }

    private EntriesReport fetch(Paging page) {
        return ask(new ManagementRequest.Entries(selected.get(output), page));
    }

    private void poll() {
        String before = fetch(new Paging("", 1)).digest();
        if (before.equals(digest)) return;
        var all = PagingOptions.all().fetch(this::fetch, EntriesReport::entries, EntriesReport::next, output);
        digest = before.equals(all.last().digest()) ? before : ""; // otherwise the pages are of different times
        Map<String, String> previous = versions;
        Map<String, String> current = new TreeMap<>();
        all.rows().forEach(entry -> current.put(entry.key(), entry.version()));
        versions = current;
        if (previous == null) {
            output.printLine(
                    all.last().node() + " has " + Numbers.count(current.size(), "such key") + "; changes follow");
            return;
        }
        for (EntriesReport.EntryInfo entry : all.rows())
            if (!entry.version().equals(previous.remove(entry.key()))) print(entry.key(), entry.values());
        for (String key : previous.keySet()) print(key, List.of());
    }

    private void print(String key, List<EntriesReport.ValueInfo> values) {
        String time = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
        if (output.isJson()) output.print(new Change(time, key, values), new Page(""));
        else
            output.printLine(time + " " + oneLine(key)
                    + (values.isEmpty()
                            ? " is gone"
                            : " = " + values.stream().map(StateGetCommand::text).collect(Collectors.joining(" | "))));
    }
}
