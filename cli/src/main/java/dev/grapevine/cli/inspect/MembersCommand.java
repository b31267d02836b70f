package dev.grapevine.cli.inspect;

import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.stack.InspectionReport;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code grapevine members}. */
@Command(
        name = "members",
        description = "List the members that a running node knows.",
        mixinStandardHelpOptions = true,
        footer = {
            "  grapevine members --at 10.0.0.5:7946",
            "  grapevine members --at orders-0 --cluster shop --key-file shop.key --json"
        })
public final class MembersCommand implements Callable<Integer> {
    @Mixin
    private Target target = new Target();

    @Mixin
    private Output output = new Output();

    @Override
    public Integer call() throws IOException {
        InspectionReport report = target.ask("", output);
        Page page = page(report).table("Members", List.of("name", "status", "address", "tags", "why"), rows(report));
        int missing = report.memberCount() - report.members().size();
        if (missing > 0) page.text("... and " + missing + " more, which are too many for one answer");
        return output.show(report, page, true);
    }

    /** A page that says which node answered, and whether it is kept out of its cluster. */
    static Page page(InspectionReport report) {
        Map<String, Long> counters = report.metrics();
        Page page = new Page(report.node() + " at " + report.address() + " knows " + report.memberCount()
                + (report.memberCount() == 1 ? " member: " : " members: ")
                + counters.entrySet().stream()
                        .filter(each -> each.getKey().startsWith("members_") && each.getValue() > 0)
                        .map(each -> each.getValue() + " " + each.getKey().substring("members_".length()))
                        .collect(Collectors.joining(", ")));
        return report.nameConflict() == null ? page : page.verdict(false, "It is outside: " + report.nameConflict());
    }

    private static List<List<String>> rows(InspectionReport report) {
        return report.members().stream()
                .map(each -> List.of(
                        each.name(),
                        each.status(),
                        each.address(),
                        each.tags().entrySet().stream().map(Object::toString).collect(Collectors.joining(" ")),
                        String.join("", each.why())))
                .toList();
    }
}
