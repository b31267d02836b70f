package dev.grapevine.cli.manage;

import picocli.CommandLine.Command;

/** {@code grapevine state}. Without a subcommand it lists the collections. */
@Command(
        name = "state",
        description = "Show and repair the replicated state.",
        subcommands = {
            StateCommand.ListCollections.class,
            StateGetCommand.class,
            StateWatchCommand.class,
            StatePutCommand.class,
            StateExportCommand.class,
            StateImportCommand.class,
            SetAsideCommand.class,
            StateDeleteCommand.class,
            StateQuotaCommand.class,
            StateVerifyCommand.class
        },
        footer = {"  grapevine state --addr 10.0.0.5:7946", "  grapevine state get config --addr 10.0.0.5:7946"})
public final class StateCommand extends StateListCommand {
    @Command(
            name = "list",
            description = "List the collections with their sizes and quotas.",
            footer = "  grapevine state list --prefix orders")
    static final class ListCollections extends StateListCommand {}
}
