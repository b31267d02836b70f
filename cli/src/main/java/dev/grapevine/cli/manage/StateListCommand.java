package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.StateReport;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Lists the collections, for {@code grapevine state} and {@code grapevine state list}. */
abstract class StateListCommand extends ManagementCommand {

    @Option(names = "--prefix", paramLabel = "TEXT", description = "The collections whose names begin with this.")
    private String prefix = "";

    @Mixin
    private PagingOptions paging = new PagingOptions();

    @Override
    public Integer call() throws IOException {
        var all = paging.fetch(
                page -> ask(new ManagementRequest.State(prefix, page)),
                StateReport::collections,
                StateReport::next,
                output);
        StateReport last = all.last();
        Page page = new Page(last.node() + " has " + Numbers.count(last.total(), "collection")
                        + "; the application's data takes " + Numbers.format(last.usedBytes()) + " of "
                        + Numbers.format(last.limitBytes()) + " bytes")
                .table(
                        "Collections",
                        List.of("name", "type", "keys", "bytes", "may take", "used", "quota", "note"),
                        all.rows().stream().map(StateListCommand::row).toList());
        return output.show(
                new StateReport(
                        last.node(),
                        last.current(),
                        last.usedBytes(),
                        last.limitBytes(),
                        all.rows(),
                        last.total(),
                        last.next()),
                addStaleness(PagingOptions.addNext(page, last.next()), last.current()),
                true);
    }

    private static List<String> row(StateReport.CollectionInfo collection) {
        return List.of(
                oneLine(collection.name()),
                collection.type(),
                Numbers.format(collection.keys()),
                Numbers.format(collection.bytes()),
                Numbers.format(collection.maxBytes()),
                100 * collection.bytes() / Math.max(1, collection.maxBytes()) + "%",
                collection.quotaBytes() == 0 ? "" : Numbers.format(collection.quotaBytes()),
                collection.internal() ? "internal" : "");
    }
}
