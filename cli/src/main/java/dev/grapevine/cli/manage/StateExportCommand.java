package dev.grapevine.cli.manage;

import picocli.CommandLine.Command;

/** {@code grapevine state export}. */
@Command(
        name = "export",
        description = "Write maps, sets and counters as text, which 'state import' reads.",
        footer = {"  grapevine state export --output state.txt", "  grapevine state export config admins"})
final class StateExportCommand extends ExportingCommand {
    @Override
    boolean isOfSetAside() {
        return false;
    }
}
