package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.RingsReport;
import dev.grapevine.management.RingsReport.RingInfo;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine rings}. */
@Command(
        name = "rings",
        description = "Show the rings: their voters and owners, and why one has stopped.",
        exitCodeList = {"0:all rings run", "1:one does not, or no answer", "2:usage error"},
        footer = {
            "  grapevine rings --addr 10.0.0.5:7946",
            "  # Who runs this job?",
            "  grapevine rings jobs --key nightly-report"
        })
public final class RingsCommand extends ManagementCommand {

    @Parameters(paramLabel = "RING", arity = "0..1", description = "One ring (default: all).")
    private String name = "";

    @Option(names = "--key", paramLabel = "KEY", description = "Also show the owner of this key.")
    private String key = "";

    @Override
    public Integer call() throws IOException {
        RingsReport report = ask(new ManagementRequest.Rings(name, key));
        Page page = new Page(
                report.node() + " knows " + Numbers.count(report.rings().size(), "ring"));
        report.rings().forEach(ring -> add(ring, page));
        return output.show(
                report,
                addUnreachable(page, report.unreachable()),
                report.rings().stream().allMatch(RingsCommand::runs));
    }

    private static boolean runs(RingInfo ring) {
        return ring.status().equals("running") || ring.status().equals("rebalancing");
    }

    private void add(RingInfo ring, Page page) {
        page.table(
                "Ring " + ring.name(),
                List.of("member", "status", "voter", "weight", "keys", "note"),
                ring.members().stream()
                        .map(member -> List.of(
                                member.name(),
                                member.status(),
                                member.voter() ? "yes" : "",
                                String.valueOf(member.weight()),
                                percent(member.share()),
                                ring.problems().contains(member.problem()) ? "unavailable" : member.problem()))
                        .toList());
        List<String> absent = ring.absentMembers();
        long voters = ring.members().stream()
                .filter(member -> member.voter() && !absent.contains(member.name()))
                .count();
        page.outcome(
                runs(ring),
                ring.name() + " is " + ring.status() + ": " + percent(ring.ownedShare())
                        + " of the keys have a known owner");
        page.text(
                ring.expected() == 0
                        ? "It is not exclusive."
                        : ring.arbiter()
                                ? "It is exclusive with an arbiter, and has " + Numbers.count(voters, "live voter")
                                        + "."
                                : "It is exclusive among " + Numbers.count(ring.expected(), "member")
                                        + (ring.quorum() == 0
                                                ? "."
                                                : ", has " + Numbers.count(voters, "live voter") + " and needs "
                                                        + ring.quorum() + "."));
        ring.problems().forEach(page::text);
        if (!key.isEmpty() && ring.keyOwners().isEmpty()) page.text("Key " + key + " has no known owner.");
        ring.keyOwners()
                .forEach((owner, token) -> page.text("Key " + key + " is owned by " + owner
                        + (token == 0 ? "." : ", with the fencing token " + token + ".")));
        if (!runs(ring) && !ring.arbiter()) addAdvice(ring, page);
    }

    private static void addAdvice(RingInfo ring, Page page) {
        List<String> gone = ring.absentMembers();
        int lacking = ring.lackingMembers();
        if (lacking > 0)
            page.text("For a majority of all " + ring.expected() + ", start or reconnect "
                    + Numbers.count(lacking, "more member") + ".");
        if (!gone.isEmpty()) page.text("If these are gone for good: grapevine force-leave " + String.join(" ", gone));
    }

    private static String percent(double share) {
        return String.format(Locale.ROOT, "%.1f%%", 100 * share);
    }
}
