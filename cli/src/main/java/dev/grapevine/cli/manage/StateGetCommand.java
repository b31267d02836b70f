package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.management.EntriesReport;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.Selection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code grapevine state get}. */
@Command(
        name = "get",
        description = "Show entries as text or Base64. A value is shown in full if its key is the only one.",
        footer = {"  grapevine state get sessions --prefix user/", "  grapevine state get config mode --json"})
final class StateGetCommand extends ManagementCommand {
    @Mixin
    private SelectionOptions selected = new SelectionOptions();

    @Mixin
    private PagingOptions paging = new PagingOptions();

    @Override
    public Integer call() throws IOException {
        Selection selection = selected.get(output);
        var all = paging.fetch(
                page -> ask(new ManagementRequest.Entries(selection, page)),
                EntriesReport::entries,
                EntriesReport::next,
                output);
        EntriesReport last = all.last();
        if (last.type().isEmpty())
            throw output.usageError(last.node() + " has no entries in '" + last.collection()
                    + "': 'grapevine state' lists the collections");
        List<List<String>> rows = new ArrayList<>();
        for (EntriesReport.EntryInfo entry : all.rows())
            for (EntriesReport.ValueInfo value : entry.values())
                rows.add(List.of(
                        oneLine(entry.key()),
                        Numbers.format(value.bytes()),
                        value.writer(),
                        value.expires(),
                        text(value)));
        Page page = new Page(Numbers.count(last.total(), "key") + " of " + last.type() + " " + last.collection()
                        + " on " + last.node())
                .table("Entries", List.of("key", "bytes", "writer", "expires", "value"), rows);
        long missing = selection.keys().stream().distinct().count() - last.total();
        if (missing > 0) page.outcome(false, Numbers.count(missing, "key") + " not found");
        return output.show(
                new EntriesReport(
                        last.node(),
                        last.current(),
                        last.collection(),
                        last.type(),
                        all.rows(),
                        last.total(),
                        last.digest(),
                        last.next()),
                addStaleness(PagingOptions.addNext(page, last.next()), last.current()),
                missing <= 0);
    }

    static String text(EntriesReport.ValueInfo value) {
        return (value.encoding().equals("text") ? "" : value.encoding() + ":")
                + oneLine(value.value())
                + (value.truncated() ? "..." : "");
    }
}
