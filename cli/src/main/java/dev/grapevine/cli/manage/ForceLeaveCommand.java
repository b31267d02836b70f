package dev.grapevine.cli.manage;

import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.Mode;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code grapevine force-leave}. */
@Command(
        name = "force-leave",
        description = "Remove nodes that are gone for good, so that rings and writes stop waiting for them.",
        footer = {
            "  grapevine force-leave orders-1 orders-2 --addr 10.0.0.5:7946 --dry-run",
            "  # After making sure that their processes have ended",
            "  grapevine force-leave orders-1 orders-2 --addr 10.0.0.5:7946 --force"
        })
public final class ForceLeaveCommand extends WriteCommand {
    @Parameters(paramLabel = "MEMBER", arity = "1..*", description = "The nodes' names.")
    private List<String> members = new ArrayList<>();

    @Override
    ManagementRequest.Write request(Mode mode) {
        return new ManagementRequest.ForceLeave(members, mode);
    }
}
