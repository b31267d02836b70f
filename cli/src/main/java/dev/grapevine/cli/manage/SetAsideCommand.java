package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.Mode;
import dev.grapevine.management.SetAsideReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine state set-aside}. Without a subcommand it lists what the member holds. */
@Command(
        name = "set-aside",
        description = "List, export, import or discard the state that a node has set aside.",
        subcommands = {SetAsideCommand.Export.class, SetAsideCommand.Import.class, SetAsideCommand.Discard.class},
        footer = "  grapevine state set-aside --addr 10.0.0.5:7946")
final class SetAsideCommand extends ManagementCommand {
    @Override
    public Integer call() throws IOException {
        SetAsideReport report = ask(new ManagementRequest.ListSetAside());
        long keys = report.collections().stream()
                .mapToLong(SetAsideReport.SetAsideInfo::keys)
                .sum();
        Page page = new Page(report.node() + " has set aside " + Numbers.count(keys, "key"))
                .table(
                        "Collections",
                        List.of("name", "type", "keys", "lost", "since", "because"),
                        report.collections().stream().map(SetAsideCommand::row).toList());
        return output.show(report, page, true);
    }

    private static List<String> row(SetAsideReport.SetAsideInfo collection) {
        return List.of(
                oneLine(collection.name()),
                collection.type(),
                Numbers.format(collection.keys()),
                Numbers.format(collection.lostKeys()),
                collection.since(),
                oneLine(collection.reason()));
    }

    @Command(
            name = "export",
            description = "Write what was set aside as text, which 'state import' reads.",
            footer = "  grapevine state set-aside export --output aside.txt")
    static final class Export extends ExportingCommand {
        @Override
        boolean isOfSetAside() {
            return true;
        }
    }

    @Command(
            name = "import",
            description =
                    "Write the keys that the cluster lacks, also those that it has deleted, and discard the rest.",
            footer = "  grapevine state set-aside import orders --dry-run")
    static final class Import extends WriteCommand {
        @Parameters(
                paramLabel = "COLLECTION",
                description = "Maps, sets and counters; by default all that users wrote.")
        private List<String> collections = new ArrayList<>();

        @Option(names = "--overwrite", description = "Also replace the values that the cluster has.")
        private boolean overwrites;

        @Override
        ManagementRequest.Write request(Mode mode) {
            return new ManagementRequest.ImportSetAside(collections, overwrites, mode);
        }
    }

    @Command(
            name = "discard",
            description = "Delete what was set aside. The cluster's state does not change.",
            footer = "  grapevine state set-aside discard sessions")
    static final class Discard extends WriteCommand {
        @Parameters(paramLabel = "COLLECTION", description = "Maps, sets and counters; by default all.")
        private List<String> collections = new ArrayList<>();

        @Override
        ManagementRequest.Write request(Mode mode) {
            return new ManagementRequest.DiscardSetAside(collections, mode);
        }
    }
}
