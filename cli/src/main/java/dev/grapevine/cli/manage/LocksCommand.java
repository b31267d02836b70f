package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.management.CoordinationReport;
import dev.grapevine.management.ManagementRequest;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine locks}. */
@Command(
        name = "locks",
        description = "Show who holds each lock or leads its election, and who waits; release one.",
        subcommands = LocksCommand.Release.class,
        footer = {"  grapevine locks --addr 10.0.0.5:7946", "  grapevine locks invoice-7 --json"})
public final class LocksCommand extends CoordinationCommand {
    LocksCommand() {
        super(CoordinationReport.Part.LOCKS);
    }

    @Override
    Page page(CoordinationReport report) {
        return new Page(Numbers.count(
                                report.locks().stream()
                                        .filter(lock -> lock.token() != 0)
                                        .count(),
                                "lock") + " held")
                .table(
                        "Locks",
                        List.of("group", "lock", "member", "held for", "fencing token", "waiters"),
                        report.locks().stream().map(LocksCommand::row).toList());
    }

    private static List<String> row(CoordinationReport.LockInfo lock) {
        boolean isHeld = lock.token() != 0;
        return List.of(
                lock.group(),
                oneLine(lock.name()),
                lock.member(),
                isHeld ? Numbers.millis((double) lock.heldMillis()) : "",
                isHeld ? String.valueOf(lock.token()) : "",
                String.valueOf(lock.waiters()));
    }

    @Command(
            name = "release",
            description =
                    "End the hold of a lock. The holder is told, and the next gets a higher fencing token within 10 s.",
            footer = "  grapevine locks release invoice-7 --addr 10.0.0.5:7946")
    static final class Release extends WriteCommand {
        @Parameters(paramLabel = "LOCK", description = "The lock's name.")
        private String lock = "";

        @Option(names = "--group", paramLabel = "NAME", description = "Its group, if several have such a lock.")
        private String group = "";

        @Option(names = "--token", paramLabel = "N", description = "Release only the hold with this fencing token.")
        private long token;

        @Override
        ManagementRequest.Write request(ManagementRequest.Mode mode) {
            return new ManagementRequest.ReleaseLock(group, lock, token, mode);
        }
    }
}
