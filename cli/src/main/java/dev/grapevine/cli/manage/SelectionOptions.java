package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Output;
import dev.grapevine.management.ManagementRequest.Selection;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that select entries of a collection. */
final class SelectionOptions {
    @Parameters(
            index = "0",
            paramLabel = "COLLECTION",
            description = "A map, set or counter, or a node for its node state.")
    private String collection = "";

    @Parameters(index = "1..*", paramLabel = "KEY", description = "Keys, or elements of a set.")
    private List<String> keys = new ArrayList<>();

    @Option(names = "--prefix", paramLabel = "TEXT", description = "The keys that begin with this.")
    private String prefix = "";

    @Option(
            names = "--type",
            paramLabel = "TYPE",
            description = "If several share the name: lww-map, multi-value-map, set, counter or node-state.")
    private String type = "";

    Selection get(Output output) {
        if (!keys.isEmpty() && !prefix.isEmpty()) throw output.usageError("give either keys or --prefix");
        return new Selection(collection, type, prefix, keys);
    }
}
