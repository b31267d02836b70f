package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.Mode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code grapevine state quota}. */
@Command(
        name = "quota",
        description = "Set a collection's quota on all live nodes, until each restarts.",
        footer = {"  grapevine state quota sessions 64MiB"})
final class StateQuotaCommand extends WriteCommand {
    @Parameters(index = "0", paramLabel = "COLLECTION", description = "A map, set or counter.")
    private String collection = "";

    @Parameters(
            index = "1",
            paramLabel = "SIZE",
            converter = Numbers.SizeConverter.class,
            description = "Such as 500KB, 64MiB or 2GiB.")
    private long bytes;

    @Override
    ManagementRequest.Write request(Mode mode) {
        return new ManagementRequest.SetQuota(collection, bytes, mode);
    }
}
