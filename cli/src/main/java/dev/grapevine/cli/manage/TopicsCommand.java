package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.TopicsReport;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code grapevine topics}. */
@Command(
        name = "topics",
        description = "Show who publishes and subscribes to each topic, and how far subscribers lag.",
        footer = {"  grapevine topics --addr 10.0.0.5:7946", "  grapevine topics orders --json"})
public final class TopicsCommand extends ManagementCommand {

    @Parameters(paramLabel = "TOPIC", arity = "0..1", description = "One topic (default: all).")
    private String topic = "";

    @Mixin
    private PagingOptions paging = new PagingOptions();

    @Override
    public Integer call() throws IOException {
        Map<String, String> unreachable = new TreeMap<>();
        var all = paging.fetch(
                page -> {
                    TopicsReport part = ask(new ManagementRequest.Topics(topic, page));
                    unreachable.putAll(part.unreachable());
                    return part;
                },
                TopicsReport::topics,
                TopicsReport::next,
                output);
        if (!topic.isEmpty() && all.rows().isEmpty() && unreachable.isEmpty())
            throw output.usageError("no member uses a topic '" + topic + "': 'grapevine topics' lists them");
        TopicsReport report =
                new TopicsReport(all.last().node(), all.rows(), all.last().next(), unreachable);
        Page page = new Page(
                        Numbers.count(
                                        all.rows().stream()
                                                .map(TopicsReport.TopicUse::topic)
                                                .distinct()
                                                .count(),
                                        "topic") + " in use")
                .records("Topics", all.rows());
        return output.show(report, addUnreachable(PagingOptions.addNext(page, report.next()), unreachable), true);
    }
}
