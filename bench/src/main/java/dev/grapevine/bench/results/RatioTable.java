package dev.grapevine.bench.results;

import dev.grapevine.bench.library.Library;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Sets Grapevine beside its peers: the median figures, and the median and range of the ratios to the best peer. */
public final class RatioTable {
    private final Results results;
    private final List<Library> peers;
    private final Table table;

    /** @param peers of which only those that were measured get a column */
    public RatioTable(Results results, String title, Library... peers) {
        this.results = results;
        this.peers = Stream.of(peers).filter(results.libraries()::contains).toList();
        List<String> columns = new ArrayList<>(List.of("Grapevine"));
        for (Library peer : this.peers) columns.add(peer.label());
        columns.addAll(List.of(this.peers.size() > 1 ? "ratio to the better" : "ratio", "range"));
        table = new Table(title, columns);
    }

    /** Adds a row, if this variant of Grapevine was measured. */
    public void row(String label, Library library, Scenario scenario, Figure figure) {
        if (!results.libraries().contains(library)) return;
        List<String> cells = new ArrayList<>(List.of(Numbers.format(results.median(library, scenario, figure))));
        for (Library peer : peers) cells.add(Numbers.format(results.median(peer, scenario, figure)));
        double[] ratios = results.ratios(library, peers, scenario, figure);
        cells.add("**" + Numbers.format(Numbers.median(ratios)) + "**");
        cells.add(
                ratios.length < 2
                        ? ""
                        : Numbers.format(ratios[0]) + " to " + Numbers.format(ratios[ratios.length - 1]));
        table.row(label, cells);
    }

    /** Returns a line that says whether the load has disturbed Grapevine's failure detector. */
    public static String suspicions(Results results) {
        List<Results.Run> complete = results.runs().stream()
                .filter(run -> run.library().isGrapevine() && run.failure() == null)
                .toList();
        return "Clusters of Grapevine in which a node was suspected: %d of %d.\n"
                .formatted(complete.stream().filter(run -> run.suspicions() > 0).count(), complete.size());
    }

    @Override
    public String toString() {
        return table.toString();
    }
}
