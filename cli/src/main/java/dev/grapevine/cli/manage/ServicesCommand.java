package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ServicesReport;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code grapevine services}. */
@Command(
        name = "services",
        description = "List the service instances, with the checks that fail.",
        footer = {"  grapevine services --addr 10.0.0.5:7946", "  grapevine services orders --json"})
public final class ServicesCommand extends ManagementCommand {

    @Parameters(paramLabel = "SERVICE", arity = "0..1", description = "One service (default: all).")
    private String service = "";

    @Mixin
    private PagingOptions paging = new PagingOptions();

    @Override
    public Integer call() throws IOException {
        var all = paging.fetch(
                page -> ask(new ManagementRequest.Services(service, page)),
                ServicesReport::instances,
                ServicesReport::next,
                output);
        ServicesReport last = all.last();
        if (!service.isEmpty() && last.total() == 0 && last.current())
            throw output.usageError(
                    last.node() + " knows no service '" + service + "': 'grapevine services' lists them");
        Page page = new Page(last.node() + " knows " + Numbers.count(last.total(), "service instance"))
                .table(
                        "Instances",
                        List.of("service", "id", "member", "address", "port", "health", "tags", "why"),
                        all.rows().stream().map(ServicesCommand::row).toList());
        return output.show(
                new ServicesReport(last.node(), last.current(), all.rows(), last.total(), last.next()),
                addStaleness(PagingOptions.addNext(page, last.next()), last.current()),
                true);
    }

    private static List<String> row(ServicesReport.Instance instance) {
        boolean isReplaced = instance.memberStatus().equals("replaced");
        return List.of(
                instance.service(),
                instance.id(),
                instance.member(),
                instance.address(),
                instance.port() == 0 ? "" : String.valueOf(instance.port()),
                isReplaced ? "replaced" : instance.health(),
                String.join(" ", instance.tags()),
                instance.memberStatus().equals("failed")
                        ? "its member has failed"
                        : oneLine(String.join("; ", instance.problems())));
    }
}
