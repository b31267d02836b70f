package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.VerifyReport;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code grapevine state verify}. */
@Command(
        name = "verify",
        description = "Have all nodes compare their replicas now. One that differs from the majority repairs itself.",
        exitCodeList = {"0:all replicas agree", "1:a difference was found, or a node was not verified", "2:usage error"
        },
        footer = {"  grapevine state verify --addr 10.0.0.5:7946"})
final class StateVerifyCommand extends ManagementCommand {
    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            description = "How long to wait for the nodes, such as 5m (default: 1m).")
    private Duration timeout = Duration.ofMinutes(1);

    @Override
    public Integer call() throws IOException {
        var request =
                new ManagementRequest.VerifyState(ThreadLocalRandom.current().nextLong(), timeout.toMillis());
        VerifyReport report = ask(request);
        while (!report.finished()) report = ask(request);
        int members = report.verified().size() + report.unverified().size();
        Page page = new Page("Verified: " + report.verified().size() + " of " + Numbers.count(members, "member"));
        page.outcome(
                report.differences().isEmpty(),
                report.differences().isEmpty() ? "No difference was found" : "The replicas differ");
        page.table(
                "Differences",
                List.of("collection", "key", "members", "repair"),
                report.differences().stream()
                        .map(found -> List.of(
                                oneLine(found.collection()),
                                oneLine(found.key()),
                                String.join(", ", found.members()),
                                found.repairable() ? "automatic" : "write the key again"))
                        .toList());
        if (!report.unverified().isEmpty())
            page.outcome(false, "Failed, or not finished in time: " + String.join(", ", report.unverified()));
        return output.show(
                report,
                page,
                report.differences().isEmpty() && report.unverified().isEmpty());
    }
}
