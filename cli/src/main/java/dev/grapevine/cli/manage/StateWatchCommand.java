package dev.grapevine.cli.manage;

import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.output.PollOptions;
import dev.grapevine.inspect.node.EntryWatcher;
import dev.grapevine.management.ManagementRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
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

    private final EntryWatcher watcher =
            new EntryWatcher(page -> ask(new ManagementRequest.Entries(selected.get(output), page)));

    @Override
    public Integer call() throws IOException, InterruptedException {
        polling.repeat(output, this::poll, Thread::sleep);
        return ExitCode.OK;
    }

    private void poll() {
        boolean isFirst = watcher.node().isEmpty();
        List<EntryWatcher.Change> changes = watcher.poll();
        if (isFirst)
            output.printLine(watcher.node() + " has " + Numbers.count(changes.size(), "such key") + "; changes follow");
        else changes.forEach(this::print);
    }

    private void print(EntryWatcher.Change change) {
        if (output.isJson()) output.print(change, new Page(""));
        else
            output.printLine(change.time() + " " + oneLine(change.key())
                    + (change.values().isEmpty()
                            ? " is gone"
                            : " = "
                                    + change.values().stream()
                                            .map(StateGetCommand::text)
                                            .collect(Collectors.joining(" | "))));
    }
}
