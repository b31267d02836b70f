package dev.grapevine.bench.flow;

import dev.grapevine.bench.harness.Setup;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code bench/flow}. Its working directory is the root of the repository. */
@Command(
        name = "bench/flow",
        description = "Compares Grapevine with other libraries, with one member per process.",
        sortOptions = false,
        showDefaultValues = true,
        usageHelpWidth = 110)
public final class FlowBench implements Callable<Integer> {
    private static final Path PAGE = Path.of("docs/reference/performance.md");
    private static final Path PUBLISHED = Path.of("docs/reference/performance");
    private static final Path SCRATCH = Path.of("bench/peers/target/flow");
    private static final String RATE_PLOT = "rate-by-size.png";
    private static final String LATENCY_PLOT = "latency-by-rate.png";

    private enum Kind {
        TOPICS,
        STATE;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Parameters(
            arity = "0..2",
            paramLabel = "topics|state",
            description = "The benchmarks. Without any, the last results are reported again.",
            showDefaultValue = CommandLine.Help.Visibility.NEVER)
    private List<Kind> kinds = List.of();

    @Option(names = "--runs", description = "How often to run each.")
    private int runs = 1;

    @Option(
            names = "--publish",
            description =
                    "Keep results and plots in docs/reference/performance, and put the tables in docs/reference/performance.md. Otherwise they go to bench/peers/target/flow, where the members' logs are.")
    private boolean publishes;

    @Option(
            names = "--topic-libraries",
            split = ",",
            paramLabel = "NAME",
            description = "Also: tls, jgroups_tls, hazelcast, tcp, aeron.")
    private List<Library> topicLibraries =
            List.of(Library.GRAPEVINE, Library.JGROUPS, Library.ENCRYPTED, Library.AWAITED);

    @Option(names = "--members", split = ",", paramLabel = "N", description = "Cluster sizes for topics, from 2 to 64.")
    private List<Integer> members = List.of(5, 3);

    @Option(names = "--sizes", split = ",", paramLabel = "BYTES", description = "Message sizes, from 16 B to 1 MiB.")
    private List<Integer> sizes = List.of(128, 1024, 65_536);

    @Option(
            names = "--rates",
            split = ",",
            paramLabel = "N",
            description = "Messages per second at which to measure latency.")
    private List<Integer> rates = List.of(1000, 10_000, 100_000);

    @Option(names = "--warm-up", paramLabel = "SECONDS", description = "The longest warm-up for topics.")
    private int warmUpSeconds = 24;

    @Option(names = "--state-libraries", split = ",", paramLabel = "NAME", description = "Also: encrypted.")
    private List<Library> stateLibraries = List.of(Library.GRAPEVINE, Library.INFINISPAN, Library.HAZELCAST);

    @Option(names = "--entries", description = "The size of the map, up to 10 million.")
    private int entries = 1_000_000;

    @Option(names = "--fill", paramLabel = "SECONDS", description = "The longest time for filling the map.")
    private int fillSeconds = 24;

    @Option(
            names = "--loss",
            paramLabel = "PERCENT",
            description = "Drop this share of all packets, up to 50. Needs root and nft.")
    private double lossPercent;

    @Option(
            names = "--jvm-option",
            paramLabel = "OPTION",
            description = "For the members, such as a profiler; %%i is the member's index.",
            showDefaultValue = CommandLine.Help.Visibility.NEVER)
    private List<String> jvmOptions = List.of();

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help.")
    @SuppressWarnings("UnusedVariable") // picocli reads it
    private boolean wantsHelp;

    private final List<String> arguments;
    private final CommandLine commandLine;

    private FlowBench(String[] args) {
        arguments = List.of(args);
        commandLine = new CommandLine(this)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setParameterExceptionHandler((error, all) -> {
                    System.err.println(error.getMessage() + "; see bench/flow --help");
                    return CommandLine.ExitCode.USAGE;
                });
    }

    /** Exits with 1 if a library has failed, and with 2 on wrong usage. */
    public static void main(String[] args) {
        System.exit(new FlowBench(args).commandLine.execute(args));
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        validate();
        Files.createDirectories(directory());
        if (lossPercent > 0) startLoss();
        boolean hasFailed = false;
        Setup setup = Setup.current("bench/flow", arguments);
        Map<Kind, Results> results = new EnumMap<>(Kind.class);
        // Runs are the outer loop, so that an interrupted measurement has results of both benchmarks.
        for (int number = 1; number <= runs; number++) {
            for (Kind kind : kinds.stream().distinct().toList()) {
                Results soFar = results.computeIfAbsent(kind, none -> new Results(setup, new ArrayList<>()));
                for (Library library : kind == Kind.TOPICS ? topicLibraries : stateLibraries) {
                    soFar.runs().add(run(kind, library, number));
                    soFar.write(file(kind));
                    hasFailed |= soFar.runs().getLast().failure() != null;
                }
                report(kind);
            }
        }
        if (lossPercent > 0) System.err.println(PacketLoss.describe());
        for (Kind kind : kinds.isEmpty() ? List.of(Kind.values()) : kinds)
            if (Files.exists(file(kind))) System.out.println("\n" + report(kind));
        return hasFailed ? 1 : 0;
    }

    private void validate() {
        require(runs >= 1, "--runs must be at least 1");
        require(members.stream().allMatch(count -> count >= 2 && count <= 64), "--members must be from 2 to 64");
        require(sizes.stream().allMatch(size -> size >= 16 && size <= 1 << 20), "--sizes must be from 16 to 1048576");
        require(rates.stream().allMatch(rate -> rate >= 1), "--rates must be at least 1");
        require(entries >= 100 && entries <= 10_000_000, "--entries must be from 100 to 10000000");
        require(warmUpSeconds >= 0, "--warm-up must not be negative");
        require(fillSeconds >= 1, "--fill must be at least 1");
        require(
                lossPercent == 0 || lossPercent >= 0.0001 && lossPercent <= 50,
                "--loss must be 0, or from 0.0001 to 50");
        require(lossPercent == 0 || Setup.hasOwnNetwork(), "--loss needs a network namespace: run as root");
        require(lossPercent == 0 || !publishes, "--loss cannot be combined with --publish");
        require(!topicLibraries.contains(Library.INFINISPAN), "infinispan has no topics");
        for (Library library : stateLibraries)
            require(
                    library.isGrapevine() || library == Library.INFINISPAN || library == Library.HAZELCAST,
                    library + " has no map");
        require(
                !kinds.isEmpty() || Stream.of(Kind.values()).map(this::file).anyMatch(Files::exists),
                "there are no results yet: name topics or state");
    }

    private void startLoss() throws InterruptedException {
        try {
            PacketLoss.start(lossPercent);
        } catch (IOException e) {
            throw new CommandLine.ParameterException(commandLine, "--loss needs nftables: " + e.getMessage(), e);
        }
    }

    private void require(boolean condition, String message) {
        if (!condition) throw new CommandLine.ParameterException(commandLine, message);
    }

    private Path directory() {
        return publishes ? PUBLISHED : SCRATCH;
    }

    private Path file(Kind kind) {
        return directory().resolve(kind + ".json");
    }

    private Bench bench(Kind kind) {
        return switch (kind) {
            case TOPICS ->
                new TopicsBench(members.stream().distinct().sorted().toList().reversed(), sizes, rates, warmUpSeconds);
            case STATE -> new StateBench(entries, fillSeconds);
        };
    }

    private Results.Run run(Kind kind, Library library, int number) throws IOException, InterruptedException {
        System.err.printf("%s, run %d of %d: %s%n", kind, number, runs, library);
        Bench bench = bench(kind);
        List<String> options =
                Stream.concat(bench.jvmOptions().stream(), jvmOptions.stream()).toList();
        Path work = Path.of(System.getProperty("java.io.tmpdir")); // bench/flow gives each call its own
        Path logs = Files.createDirectories(SCRATCH.resolve(kind + "-" + number));
        double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
        long start = System.nanoTime();
        List<Measurement> measurements = new ArrayList<>();
        long suspicions = 0;
        String failure = null;
        try (Cluster cluster = new Cluster(library, options, work, logs, bench.timeoutSeconds())) {
            bench.measure(cluster, measurements);
            suspicions = cluster.suspicions();
        } catch (IOException e) {
            failure = String.valueOf(e.getMessage());
        }
        for (Measurement measurement : measurements) System.err.println("  " + measurement);
        if (suspicions > 0) System.err.println("  a member was suspected");
        if (failure != null) System.err.println("  failed: " + failure);
        System.err.printf("  took %d s%n", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start));
        return new Results.Run(number, library, load, suspicions, failure, measurements);
    }

    /** Writes the plots, and the page if it is published. Returns the tables. */
    private String report(Kind kind) throws IOException {
        Results results = Results.read(file(kind));
        String tables = kind == Kind.TOPICS ? Tables.topics(results) : Tables.state(results);
        String images = "";
        if (kind == Kind.TOPICS) {
            Plots plots = new Plots(results);
            plots.writeRateBySize(directory().resolve(RATE_PLOT));
            plots.writeLatencyByRate(directory().resolve(LATENCY_PLOT));
            images = "\n![Throughput by message size](performance/%s)\n![Latency by rate](performance/%s)\n"
                    .formatted(RATE_PLOT, LATENCY_PLOT);
        }
        if (publishes) replaceSection(kind, tables + images);
        return tables;
    }

    private static void replaceSection(Kind kind, String text) throws IOException {
        String page = Files.readString(PAGE);
        String begin = "<!-- generated by bench/flow: " + kind + " -->\n";
        String end = "<!-- end of " + kind + " -->";
        int from = page.indexOf(begin);
        int to = page.indexOf(end);
        if (from < 0 || to < from) throw new IOException(PAGE + " lacks the lines " + begin.trim() + " and " + end);
        Files.writeString(PAGE, page.substring(0, from) + begin + "\n" + text + "\n" + page.substring(to));
    }
}
