package dev.grapevine.cli.demo;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.output.Progress;
import dev.grapevine.core.Event;
import dev.grapevine.core.GossipMode;
import dev.grapevine.inspect.dashboard.DashboardServer;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.rumor.Rumor;
import dev.grapevine.runtime.DatagramFilter;
import dev.grapevine.sim.epidemic.LinkReliability;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/**
 * {@code grapevine demo}: spreads a rumor among real nodes, optionally crashes some, and prints what happens. Events
 * arrive on other threads; the state that they update is guarded by this object.
 */
@Command(
        name = "demo",
        description = "Start real nodes on loopback, let a rumor spread, and show how.",
        exitCodeList = {
            "0:every live node received the rumor, every killed one was detected",
            "1:a delivery or a detection was missed",
            "2:usage error"
        },
        footer = {
            "  grapevine demo --ui",
            "  grapevine demo",
            "  grapevine demo --nodes 100 --exchange pull --loss 20%",
            "  grapevine demo --nodes 20 --kill 2",
            "  grapevine demo --nodes 1000 --json"
        })
public final class DemoCommand implements Callable<Integer> {
    private static final int MAX_NODES = 5_000; // two sockets each, within the usual limit on file descriptors

    @Option(
            names = "--ui",
            description = "Open a live view in the browser, where you start rumors, kill nodes and cut the network.")
    private boolean hasUi;

    @Option(
            names = "--http",
            paramLabel = "ADDRESS:PORT",
            description = "Serve the live view there, and open no browser (default: a free port on loopback).")
    private String httpAddress = "127.0.0.1:0";

    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "Number of nodes, 1 to 5000 (default: 10); with --ui, 2 to 500 (default: 100).")
    private int nodeCount = 10;

    @Option(names = "--fanout", paramLabel = "K", description = "Peers that a node contacts per interval (default: 1).")
    private int fanout = 1;

    @Option(names = "--exchange", paramLabel = "MODE", description = "push, pull or push-pull (default: push-pull).")
    private GossipMode exchange = GossipMode.PUSH_PULL;

    @Option(
            names = "--interval",
            paramLabel = "TIME",
            description = "Gossip interval, such as 50ms or 1s (default: 100ms; with --ui, 1s).")
    private Duration interval = Duration.ofMillis(100);

    @Option(names = "--message", paramLabel = "TEXT", description = "The rumor (default: ${DEFAULT-VALUE}).")
    private String message = "Secret Code: 1234";

    @Option(
            names = "--loss",
            paramLabel = "P",
            description =
                    "Fraction of UDP packets to drop, such as 20%%; with --ui, of the calls and their answers (default: 0).")
    private double loss;

    @Option(names = "--kill", paramLabel = "N", description = "Nodes that crash while the rumor spreads (default: 0).")
    private int killCount;

    @Option(names = "--record", paramLabel = "DIR", description = "Record every node there, for 'grapevine replay'.")
    private @Nullable Path directory;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private Output.Seeded output = new Output.Seeded();

    private static final Duration DETECTION_TIMEOUT = Duration.ofSeconds(90);

    private static final class Crash {
        final long atNanos = System.nanoTime();
        final BitSet seenBy = new BitSet();

        @Nullable
        Double detectedMillis;

        @Nullable
        String evidence;
    }

    private final List<Grapevine> nodes = new ArrayList<>();
    private final Map<String, Integer> byName = new HashMap<>();
    private final Map<Integer, Delivery> deliveries = new HashMap<>();
    private final Map<Integer, Crash> crashes = new TreeMap<>();
    private @Nullable Progress progress;
    private long startNanos;

    @Override
    public Integer call() throws Exception {
        output.checkRange("--nodes", nodeCount, 1, MAX_NODES);
        output.checkRange("--fanout", fanout, 1, 32);
        output.checkRange("--loss", loss, 0, LiveDemo.MAX_LOSS);
        output.checkRange("--kill", killCount, 0, nodeCount - 1);
        if (interval.isZero() || interval.compareTo(Duration.ofMinutes(1)) > 0)
            throw output.usageError("--interval must be within 1ms to 1m, not " + interval.toMillis() + "ms");
        if (message.isEmpty()) throw output.usageError("--message must not be empty");
        output.checkDirectory("--record", directory);
        ParseResult given = spec.commandLine().getParseResult();
        if (hasUi) return serve(given);
        if (given.hasMatchedOption("--http")) throw output.usageError("--http needs --ui");
        long seed = output.seed();
        DemoResult result;
        try (LoopbackCluster cluster = new LoopbackCluster(options(), seed)) {
            result = run(cluster);
            // A recording is complete only after its node has stopped.
            if (directory != null) for (Grapevine node : nodes) node.kill();
        }
        return output.show(result, result.page(seed), result.succeeded());
    }

    private GossipOptions options() {
        return new GossipOptions(nodeCount, fanout, exchange, interval);
    }

    /** The {@code --json} document of {@code --ui}. */
    record Address(String url) {}

    /** Serves the live view until the process is stopped. */
    private int serve(ParseResult given) throws IOException, InterruptedException {
        for (String option : List.of("--kill", "--message", "--record", "--report"))
            if (given.hasMatchedOption(option))
                throw output.usageError(option + " does not work with --ui: leave one of them out");
        if (!given.hasMatchedOption("--nodes")) nodeCount = 100;
        if (!given.hasMatchedOption("--interval")) interval = Duration.ofSeconds(1); // slow enough to watch
        output.checkRange("--nodes", nodeCount, LiveDemo.MIN_NODES, LiveDemo.MAX_NODES);
        InetSocketAddress address = output.address(httpAddress, 0);
        try (LiveDemo demo = new LiveDemo(options(), loss, output.seed());
                ApiServer server =
                        output.validated(() -> new DashboardServer(System.getenv()).listen(address, demo.routes()))) {
            String url = server.address();
            output.print(
                    new Address(url),
                    new Page("Starting " + nodeCount + " nodes")
                            .text("Open " + url + " in a browser. Stop with Ctrl-C."));
            // Whoever chooses the address has a way to open it.
            if (!output.isJson() && !given.hasMatchedOption("--http")) Browser.open(url);
            demo.join();
            while (true) Thread.sleep(Duration.ofDays(1));
        }
    }

    /**
     * Runs the demo.
     *
     * @throws IllegalStateException if membership does not converge in time
     */
    private DemoResult run(LoopbackCluster cluster) throws IOException, InterruptedException {
        double joinMillis = join(cluster);
        printLine(nodeCount == 1 ? "1 node is up" : nodeCount + " nodes know each other");
        printLine(Output.bold("Node 0 starts the gossip..."));
        Map<String, Long> before = totalMetrics();
        try (Progress bar = output.progress("informed", nodeCount).withLogLines()) {
            synchronized (this) {
                progress = bar;
                startNanos = System.nanoTime();
            }
            nodes.get(0).gossip(Codec.STRING, message).join();
            kill(cluster);
            await(() -> informed() == nodeCount - killCount, spreadTimeout());
            synchronized (this) {
                progress = null;
            }
        }
        if (informed() == nodeCount - killCount)
            printLine(Output.green(
                    killCount == 0 ? "All nodes received the gossip!" : "All live nodes received the gossip!"));
        Map<String, Long> after = totalMetrics();
        ToLongFunction<String> growth = name -> after.getOrDefault(name, 0L) - before.getOrDefault(name, 0L);
        long datagrams = growth.applyAsLong("udp_packets_out");
        long bytes = growth.applyAsLong("udp_bytes_out") + growth.applyAsLong("tcp_bytes_out");
        long payloads = growth.applyAsLong("rumor_payloads_in");
        await(() -> detected() == killCount, DETECTION_TIMEOUT);
        return result(joinMillis, datagrams, bytes, payloads);
    }

    /** Starts the nodes and waits until each knows all others. Returns the elapsed milliseconds. */
    private double join(LoopbackCluster cluster) throws IOException, InterruptedException {
        long joinStartNanos = System.nanoTime();
        try (Progress starting = output.progress("started", nodeCount).withLogLines()) {
            for (int i = 0; i < nodeCount; i++) {
                start(i, cluster);
                starting.step();
            }
        }
        awaitAllMembers();
        for (int i = 0; i < nodes.size(); i++) {
            int node = i;
            nodes.get(i).onEvent(event -> onEvent(node, event, cluster));
        }
        return millisSince(joinStartNanos);
    }

    /** Waits for all nodes at once, so that the progress shown does not stall at the slowest. */
    private void awaitAllMembers() throws InterruptedException {
        // Every node must learn of every other, so the work is quadratic.
        Duration timeout = Duration.ofMinutes(2).plusSeconds((long) nodeCount * nodeCount / 2_000);
        try (Progress joining = output.progress("joined", nodeCount).withLogLines()) {
            onEveryNode(node -> {
                node.awaitMembers(nodeCount, timeout);
                joining.step();
            });
        }
    }

    private void start(int index, LoopbackCluster cluster) {
        Grapevine.Builder builder = cluster.nextBuilder();
        if (directory != null) builder.record(directory);
        Grapevine node = cluster.start(
                builder, network -> network.withFilter(DatagramFilter.loss(loss, cluster.random.split())));
        nodes.add(node);
        byName.put(node.name(), index);
    }

    private synchronized void onEvent(int node, Event event, LoopbackCluster cluster) {
        if (event instanceof Rumor rumor && !deliveries.containsKey(node)) {
            Integer from = rumor.hops() == 0 ? null : cluster.indexOf(rumor.from());
            double millis = (nodes.get(node).startNanos() + rumor.atNanos() - startNanos) / 1e6;
            deliveries.put(node, new Delivery(node, from, Numbers.round(millis), rumor.hops()));
            if (progress != null) progress.stepTo(deliveries.size());
            if (rumor.hops() > 0)
                printLine("Node " + node + " received gossip: " + message + "  "
                        + Output.faint("(from " + (from == null ? "a stopped node" : "node " + from) + ", "
                                + Numbers.millis(millis) + ", hop " + rumor.hops() + ")"));
        } else if (event instanceof MemberChanged change && change.kind() == Kind.FAILED) {
            Integer failed = byName.get(change.member().name());
            Crash crash = failed == null ? null : crashes.get(failed);
            if (crash == null || crashes.containsKey(node)) return;
            crash.seenBy.set(node);
            if (crash.detectedMillis == null) {
                crash.detectedMillis = Numbers.round(millisSince(crash.atNanos));
                crash.evidence = "by node-" + node + " " + change.evidence().describe();
                printLine("Node " + node + " detected the crash of node " + failed + " after "
                        + Numbers.millis(crash.detectedMillis));
            }
        }
        notifyAll();
    }

    private void printLine(String line) {
        if (!output.isJson()) output.printLine(line);
    }

    /** Kills the victims immediately, since the rumor may take only milliseconds to spread. */
    private void kill(LoopbackCluster cluster) {
        List<Integer> order = new ArrayList<>();
        for (int i = 1; i < nodes.size(); i++) order.add(i);
        Collections.shuffle(order, cluster.random);
        for (int victim : order.subList(0, killCount)) {
            synchronized (this) {
                crashes.put(victim, new Crash());
            }
            nodes.get(victim).kill();
            printLine(Output.red("Node " + victim + " crashes"));
        }
    }

    private synchronized void await(BooleanSupplier condition, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        // On timeout, the result reports what is missing.
        for (long remainingNanos; !condition.getAsBoolean() && (remainingNanos = deadline - System.nanoTime()) > 0; )
            TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
    }

    /** Returns the number of live nodes that have the rumor. */
    private synchronized int informed() {
        return (int) deliveries.keySet().stream()
                .filter(node -> !crashes.containsKey(node))
                .count();
    }

    /** Returns the number of killed nodes that every live node has declared failed. */
    private synchronized int detected() {
        int live = nodes.size() - crashes.size();
        return (int) crashes.values().stream()
                .filter(crash -> crash.seenBy.cardinality() == live)
                .count();
    }

    private Duration spreadTimeout() {
        long periods = 60 + (long) (60 / (1 - loss));
        // On a busy machine, a hundred nodes fall behind their gossip interval.
        return interval.multipliedBy(periods).plusSeconds(30 + nodeCount / 5);
    }

    private synchronized DemoResult result(double joinMillis, long datagrams, long bytes, long payloads) {
        List<Delivery> sorted = deliveries.values().stream()
                .sorted(Comparator.comparingDouble(Delivery::millis))
                .toList();
        Double spread = informed() < nodes.size() - crashes.size()
                ? null
                : (Double) sorted.stream()
                        .filter(delivery -> !crashes.containsKey(delivery.node()))
                        .mapToDouble(Delivery::millis)
                        .max()
                        .orElse(0);
        long received = sorted.stream().filter(delivery -> delivery.hop() > 0).count();
        List<DemoResult.Failure> failures = new ArrayList<>();
        crashes.forEach(
                (node, crash) -> failures.add(new DemoResult.Failure(node, crash.detectedMillis, crash.evidence)));
        Double expected = expectedPeriods();
        return new DemoResult(
                nodes.size(),
                informed(),
                options().exchangeName(),
                fanout,
                interval.toNanos() / 1e6,
                loss,
                crashes.size(),
                detected(),
                Numbers.round(joinMillis),
                spread,
                spread == null ? null : Numbers.round(spread * 1e6 / interval.toNanos()),
                expected == null ? null : Numbers.round(expected),
                datagrams,
                bytes,
                received == 0 ? null : Numbers.round((double) payloads / received),
                sorted,
                failures);
    }

    /** Returns the number of periods that the epidemic model predicts, or null if loss is too high to estimate it. */
    private @Nullable Double expectedPeriods() {
        double push = Math.pow(1 - loss, 3); // three packets: offer, request and payload
        if (push * (1 - loss) < 0.01) return null;
        LinkReliability link = new LinkReliability(push, 1 - loss, push); // a pull is a digest, and then a push
        return options().theory(nodeCount, nodeCount, link).rounds().mean();
    }

    /** Sums the metrics of all nodes. They are read concurrently, because each read waits for a busy event loop. */
    private Map<String, Long> totalMetrics() throws InterruptedException {
        Map<String, Long> total = new ConcurrentHashMap<>();
        onEveryNode(node -> node.metrics().forEach((name, value) -> total.merge(name, value, Long::sum)));
        return total;
    }

    /** Runs a blocking action for all nodes at once, and waits for them. */
    private void onEveryNode(Consumer<Grapevine> action) throws InterruptedException {
        List<Callable<Object>> tasks = new ArrayList<>();
        for (Grapevine node : nodes) tasks.add(Executors.callable(() -> action.accept(node)));
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Object> task : threads.invokeAll(tasks))
                if (task.state() == Future.State.FAILED)
                    throw new IllegalStateException(task.exceptionNow().getMessage(), task.exceptionNow());
        }
    }

    private static double millisSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e6;
    }

    /** Parses {@code push}, {@code pull} and {@code push-pull}. */
    public static final class ExchangeConverter implements ITypeConverter<GossipMode> {
        @Override
        public GossipMode convert(String text) {
            return switch (text) {
                case "push" -> GossipMode.PUSH;
                case "pull" -> GossipMode.PULL;
                case "push-pull" -> GossipMode.PUSH_PULL;
                default -> throw new TypeConversionException("'" + text + "' is not push, pull or push-pull");
            };
        }
    }
}
