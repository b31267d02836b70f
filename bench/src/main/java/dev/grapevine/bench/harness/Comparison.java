package dev.grapevine.bench.harness;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Measurement;
import dev.grapevine.bench.results.Results;
import dev.grapevine.bench.results.Table;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** A suite that measures each of several libraries in each of several runs, and reports the medians. */
public abstract class Comparison extends Suite {
    @Option(names = "--runs", paramLabel = "N", description = "How often to measure each library.")
    private int runs;

    @Option(names = "--libraries", split = ",", paramLabel = "NAME", description = "The libraries to measure.")
    private List<Library> libraries;

    @Option(
            names = "--loss",
            paramLabel = "PERCENT",
            description = "Drop this share of all packets, up to 50. Needs root and nft.")
    private double lossPercent;

    private final List<Library> offered;
    private final List<Measurement> measurements = new ArrayList<>(); // of the current library and run
    private long suspicions;

    /**
     * @param runs the default of {@code --runs}
     * @param usual the default of {@code --libraries}
     * @param others the libraries that can be measured too
     */
    protected Comparison(int runs, List<Library> usual, Library... others) {
        this.runs = runs;
        libraries = usual;
        offered = Stream.concat(usual.stream(), Stream.of(others)).toList();
    }

    /** Measures one library once, and calls {@link #record} with each measurement as soon as it is complete. */
    protected abstract void measure(Library library) throws IOException, InterruptedException;

    /** Returns the results as Markdown, as the docs show them. */
    public String tables(Results results) {
        return Table.ofMedians(results);
    }

    /** Called after the last run, to write charts. Returns false if the results miss a goal. */
    protected boolean finish(Results results) throws IOException {
        return true;
    }

    /** Returns the names that {@code --libraries} accepts. */
    public final String offered() {
        return offered.stream().map(Library::toString).collect(Collectors.joining(", "));
    }

    protected final List<Library> libraries() {
        return libraries.stream().distinct().toList();
    }

    protected final void record(Measurement measurement) {
        measurements.add(measurement);
        System.err.println("  " + measurement);
    }

    /** Records whether a member of the cluster has been suspected. */
    protected final void recordSuspicions(Cluster cluster) throws IOException {
        suspicions = cluster.suspicions();
        if (suspicions > 0) System.err.println("  a member was suspected");
    }

    @Override
    protected final boolean run() throws IOException, InterruptedException {
        requireAtLeast("--runs", runs, 1);
        for (Library library : libraries)
            require(offered.contains(library), "this suite cannot measure " + library + ", only " + offered());
        if (lossPercent != 0) startLoss();
        Results results = new Results(setup(), new ArrayList<>());
        for (int number = 1; number <= runs; number++)
            for (Library library : libraries()) {
                results.runs().add(run(number, library));
                file().write(results);
            }
        stopSharedJvm();
        boolean meetsGoals = finish(results);
        if (lossPercent != 0) System.err.println(PacketLoss.describe());
        print(tables(results));
        return meetsGoals && results.failures().isEmpty();
    }

    private Results.Run run(int number, Library library) throws InterruptedException {
        System.err.printf("run %d of %d: %s%n", number, runs, library);
        double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
        measurements.clear();
        suspicions = 0;
        String failure = null;
        try {
            measure(library);
        } catch (IOException e) {
            failure = String.valueOf(e.getMessage());
            System.err.println("  failed: " + failure);
        }
        return new Results.Run(number, library, load, suspicions, failure, List.copyOf(measurements));
    }

    private void startLoss() throws InterruptedException {
        require(lossPercent >= 0.0001 && lossPercent <= 50, "--loss must be 0, or from 0.0001 to 50");
        require(Usage.hasOwnNetwork(), "--loss needs a network namespace: run as root");
        require(!publishes(), "--loss cannot be combined with --publish");
        try {
            PacketLoss.start(lossPercent);
        } catch (IOException e) {
            require(false, "--loss needs nftables: " + e.getMessage());
        }
    }
}
