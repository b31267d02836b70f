package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Page;
import dev.grapevine.management.CoordinationReport;
import dev.grapevine.management.ManagementRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists one part of the coordination groups. */
abstract class CoordinationCommand extends ManagementCommand {
    @Parameters(paramLabel = "NAME", arity = "0..1", description = "Show only this one.")
    String name = "";

    @Option(names = "--group", paramLabel = "NAME", description = "One coordination group (default: all).")
    private String group = "";

    @Mixin
    private PagingOptions paging = new PagingOptions();

    private final CoordinationReport.Part part;

    CoordinationCommand(CoordinationReport.Part part) {
        this.part = part;
    }

    abstract Page page(CoordinationReport report);

    @Override
    public final Integer call() throws IOException {
        var all = new CoordinationReport(
                "", new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), "", new TreeMap<>());
        CoordinationReport last = paging.fetch(
                        page -> {
                            CoordinationReport some = ask(new ManagementRequest.Coordination(part, group, name, page));
                            all.jobs().addAll(some.jobs());
                            all.locks().addAll(some.locks());
                            all.limiters().addAll(some.limiters());
                            all.unreachable().putAll(some.unreachable());
                            return some;
                        },
                        some -> Stream.of(some.jobs(), some.locks(), some.limiters())
                                .flatMap(List::stream)
                                .toList(),
                        CoordinationReport::next,
                        output)
                .last();
        var report = new CoordinationReport(
                last.node(), all.jobs(), all.locks(), all.limiters(), last.next(), all.unreachable());
        return output.show(
                report, addUnreachable(PagingOptions.addNext(page(report), report.next()), report.unreachable()), true);
    }
}
