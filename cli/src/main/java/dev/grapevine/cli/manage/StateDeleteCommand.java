package dev.grapevine.cli.manage;

import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.Mode;
import dev.grapevine.management.ManagementRequest.Selection;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code grapevine state delete}. */
@Command(
        name = "delete",
        description = "Delete entries on all nodes.",
        footer = {"  grapevine state delete config mode", "  grapevine state delete sessions --prefix guest/ --dry-run"
        })
final class StateDeleteCommand extends WriteCommand {
    @Mixin
    private SelectionOptions selected = new SelectionOptions();

    @Option(names = "--all", description = "All keys, or a counter.")
    private boolean all;

    @Override
    ManagementRequest.Write request(Mode mode) {
        Selection selection = selected.get(output);
        if (all != (selection.keys().isEmpty() && selection.prefix().isEmpty()))
            throw output.usageError("give either keys, --prefix or --all");
        return new ManagementRequest.Delete(selection, mode);
    }
}
