package dev.grapevine.cli.manage;

import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.Mode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine state import}. */
@Command(
        name = "import",
        description = "Write the entries of an export on all nodes. Bad input changes nothing.",
        footer = {"  grapevine state import state.txt --dry-run", "  grapevine state import state.txt --keep-existing"})
final class StateImportCommand extends UploadingCommand {
    @Parameters(paramLabel = "FILE", description = "An export, or - for the standard input.")
    private Path file = Path.of("-");

    @Option(names = "--keep-existing", description = "Leave the keys and counters alone that the cluster has.")
    private boolean keepsExisting;

    @Override
    InputStream input() throws IOException {
        return open(file);
    }

    @Override
    ManagementRequest.Write request(Mode mode) throws IOException {
        return new ManagementRequest.Import(upload(), !keepsExisting, mode);
    }
}
