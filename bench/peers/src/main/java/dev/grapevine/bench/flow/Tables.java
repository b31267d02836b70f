package dev.grapevine.bench.flow;

import dev.grapevine.bench.harness.Numbers;
import dev.grapevine.bench.harness.Setup;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** Writes results as Markdown: the median figures, and the median and range of the ratios. */
final class Tables {
    private final Results results;
    private final List<Library> peers;
    private final StringBuilder text = new StringBuilder();

    private Tables(Results results, Library... peers) {
        this.results = results;
        this.peers = Stream.of(peers).filter(results.libraries()::contains).toList();
    }

    static String topics(Results results) {
        Tables tables = new Tables(results, Library.JGROUPS);
        results.scenarios().stream()
                .filter(scenario -> scenario.sizeBytes() > 0)
                .map(Scenario::members)
                .distinct()
                .sorted()
                .forEach(tables::topics);
        long faults = tables.sumOfGrapevine(run -> run.measurements().stream()
                .mapToLong(measurement ->
                        measurement.figures().getOrDefault(Figure.FAULTS, 0.0).longValue())
                .sum());
        tables.text
                .append("Missing, duplicate or reordered messages of Grapevine in all runs: ")
                .append(faults)
                .append(". ");
        return tables.finish();
    }

    private void topics(int members) {
        List<Scenario> scenarios = results.scenarios().stream()
                .filter(scenario -> scenario.members() == members && scenario.sizeBytes() > 0)
                .toList();
        List<Scenario> floods =
                scenarios.stream().filter(scenario -> scenario.perSecond() == 0).toList();
        header(members + " members");
        for (Scenario flood : floods) {
            String label = "messages/s, " + Numbers.size(flood.sizeBytes());
            row(label, Library.GRAPEVINE, flood, Figure.MESSAGES_PER_SECOND);
            row(label + ", encrypted", Library.ENCRYPTED, flood, Figure.MESSAGES_PER_SECOND);
            if (flood.equals(floods.getFirst()))
                row(label + ", awaiting each `publish`", Library.AWAITED, flood, Figure.MESSAGES_PER_SECOND);
        }
        for (Scenario flood : floods)
            row(
                    "CPU time per delivery, " + Numbers.size(flood.sizeBytes()) + ", µs",
                    Library.GRAPEVINE,
                    flood,
                    Figure.CPU_MICROS);
        scenarios.stream()
                .filter(scenario -> scenario.perSecond() > 0)
                .findFirst()
                .ifPresent(paced -> {
                    String label = "latency at " + Numbers.format(paced.perSecond()) + " messages/s, ";
                    row(label + "median, µs", Library.GRAPEVINE, paced, Figure.MEDIAN_LATENCY_MICROS);
                    row(label + "p99, µs", Library.GRAPEVINE, paced, Figure.P99_LATENCY_MICROS);
                });
        text.append('\n');
    }

    static String state(Results results) {
        Tables tables = new Tables(results, Library.INFINISPAN, Library.HAZELCAST);
        tables.header(StateBench.MEMBERS + " members");
        tables.stateRow("reads/s, two threads", Figure.READS_PER_SECOND);
        tables.stateRow("writes/s, three writers", Figure.WRITES_PER_SECOND);
        tables.stateRow("writes/s, one writer", Figure.SINGLE_WRITER_PER_SECOND);
        tables.stateRow("CPU time per write and member, µs", Figure.CPU_MICROS);
        tables.stateRow("heap per entry, bytes", Figure.HEAP_BYTES_PER_ENTRY);
        tables.stateRow("sync of a new member, s per million entries", Figure.SYNC_SECONDS);
        tables.stateRow("entries written", Figure.ENTRIES);
        tables.text.append('\n');
        return tables.finish();
    }

    private void stateRow(String label, Figure figure) {
        row(label, Library.GRAPEVINE, StateBench.SCENARIO, figure);
    }

    private void header(String title) {
        text.append("| ").append(title).append(" | Grapevine |");
        for (Library peer : peers) text.append(' ').append(peer.label()).append(" |");
        text.append(peers.size() > 1 ? " ratio to the better" : " ratio").append(" | range |\n|---|");
        text.append("---:|".repeat(peers.size() + 3)).append('\n');
    }

    private void row(String label, Library library, Scenario scenario, Figure figure) {
        if (!results.libraries().contains(library)) return;
        List<String> cells = new ArrayList<>(List.of(label, Numbers.format(results.median(library, scenario, figure))));
        for (Library peer : peers) cells.add(Numbers.format(results.median(peer, scenario, figure)));
        double[] ratios = results.ratios(library, peers, scenario, figure);
        cells.add("**" + Numbers.format(Numbers.median(ratios)) + "**");
        cells.add(
                ratios.length < 2
                        ? ""
                        : Numbers.format(ratios[0]) + " to " + Numbers.format(ratios[ratios.length - 1]));
        text.append("| ").append(String.join(" | ", cells)).append(" |\n");
    }

    private long sumOfGrapevine(ToLongFunction<Results.Run> figure) {
        return results.runs().stream()
                .filter(run -> run.library().isGrapevine())
                .mapToLong(figure)
                .sum();
    }

    private String finish() {
        long suspecting = sumOfGrapevine(run -> run.suspicions() > 0 ? 1 : 0);
        long complete = sumOfGrapevine(run -> run.failure() == null ? 1 : 0);
        text.append(
                "Clusters of Grapevine in which a member was suspected: %d of %d.\n".formatted(suspecting, complete));
        for (Results.Run run : results.runs())
            if (run.failure() != null)
                text.append("%s failed in run %d: %s.\n".formatted(run.library().label(), run.number(), run.failure()));
        Setup setup = results.setup();
        int count = results.runs().getLast().number();
        text.append("\n`%s`: %d run%s on %s, commit `%s`; %s; JDK %s"
                .formatted(
                        setup.command(),
                        count,
                        count == 1 ? "" : "s",
                        setup.date(),
                        setup.commit(),
                        setup.machine(),
                        setup.java()));
        for (Library library : results.libraries()) {
            String version = setup.versions().get(library.toString());
            if (version != null)
                text.append("; ").append(library.label()).append(' ').append(version);
        }
        return text.append(".\n").toString();
    }
}
