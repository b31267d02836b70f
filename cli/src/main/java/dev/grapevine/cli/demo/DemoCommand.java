package dev.grapevine.cli.demo;

import dev.grapevine.Grapevine;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Progress;
import dev.grapevine.core.Event;
import dev.grapevine.core.GossipMode;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.MembershipSettings.Profile;
import dev.grapevine.rumor.Rumor;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.sim.epidemic.Contacts;
import dev.grapevine.sim.epidemic.PeriodOracle;
import dev.grapevine.stack.NodeSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/**
 * {@code grapevine demo}: spreads a rumor among real nodes, some of which crash, and prints what happens. Events come on
 * other threads; what they change is guarded by this object.
 */
@Command(
        name = "demo",
        description = "Start real nodes on loopback, let a rumor spread, and show how.",
        mixinStandardHelpOptions = true,
        subcommands = {StateDemo.class},
        exitCodeList = {
            "0:every living node received the rumor, every killed one was detected",
            "1:one was not",
            "2:wrong usage"
        },
        footer = {
            "  grapevine demo",
            "  grapevine demo --nodes 100 --exchange pull --loss 20%",
            "  grapevine demo --nodes 20 --kill 2",
            "  grapevine demo --nodes 1000 --json"
        })
public final class DemoCommand implements Callable<Integer> {
    private static final int MOST_NODES = 5_000; // two sockets each; a process may have some tens of thousands

    @Option(names = "--nodes", paramLabel = "N", description = "How many nodes, 1 to 5000 (default: 10).")
    private int count = 10;

    @Option(names = "--fanout", paramLabel = "K", description = "Peers that a node contacts in a period (default: 1).")
    private int fanout = 1;

    @Option(names = "--exchange", paramLabel = "WAY", description = "push, pull or push-pull (default: push-pull).")
    private GossipMode exchange = GossipMode.PUSH_PULL;

    @Option(names = "--interval", paramLabel = "TIME", description = "The period, such as 50ms or 1s (default: 100ms).")
    private Duration interval = Duration.ofMillis(100);

    @Option(names = "--message", paramLabel = "TEXT", description = "The rumor (default: ${DEFAULT-VALUE}).")
    private String message = "Secret Code: 1234";

    @Option(names = "--loss", paramLabel = "P", description = "Share of datagrams to drop, such as 20%% (default: 0).")
    private double loss;

    @Option(names = "--kill", paramLabel = "N", description = "Nodes that crash while the rumor spreads (default: 0).")
    private int kill;

    @Option(names = "--record", paramLabel = "DIR", description = "Record every node there, for 'grapevine replay'.")
    private @Nullable Path directory;

    @Mixin
    private Output.Seeded output = new Output.Seeded();

    private static final Duration DETECTION = Duration.ofSeconds(90);

    private static final class Death {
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
    private final Map<Integer, Death> deaths = new TreeMap<>();
    private @Nullable Progress progress;
    private long beganNanos;

    /** Records a node if the user asked for it. */
    private Grapevine.Builder recorded(Grapevine.Builder node) {
        if (directory == null) return node;
        return node.record(directory);
    }

    @Override
    public Integer call() throws Exception {
        output.within("--nodes", count, 1, MOST_NODES);
        output.within("--fanout", fanout, 1, 32);
        output.within("--loss", loss, 0, 0.9);
        output.within("--kill", kill, 0, count - 1);
        if (interval.isZero() || interval.compareTo(Duration.ofMinutes(1)) > 0)
            throw output.wrong("--interval must be within 1ms to 1m, not " + interval.toMillis() + "ms");
        if (message.isEmpty()) throw output.wrong("--message must not be empty");
        output.checkDirectory("--record", directory);
        long seed = output.seed();
        DemoResult result;
        try (Cluster cluster = new Cluster(count, seed)) {
            result = run(cluster);
            // A recording is complete only when its node has been closed.
            if (directory != null) for (Grapevine node : nodes) node.kill();
        }
        return output.show(result, result.page(seed), result.good());
    }

    private String exchangeWord() {
        return exchange.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * Runs the whole demonstration.
     *
     * @throws IllegalStateException if the nodes did not find each other in time
     */
    private DemoResult run(Cluster cluster) throws IOException, InterruptedException {
        double joinMillis = join(cluster);
        printLine(count == 1 ? "1 node is up" : count + " nodes know each other");
        printLine(Output.strong("Node 0 starts the gossip..."));
        long datagrams = sum("udp_packets_out");
        long bytes = sum("udp_bytes_out") + sum("tcp_bytes_out");
        long payloads = sum("rumor_payloads_in");
        try (Progress shown = output.progress("informed", count)) {
            synchronized (this) {
                progress = shown;
                beganNanos = System.nanoTime();
            }
            nodes.get(0).gossip(message).join();
            kill(cluster);
            await(() -> informed() == count - kill, patience());
            synchronized (this) {
                progress = null;
            }
        }
        if (informed() == count - kill)
            printLine(Output.good(
                    kill == 0 ? "All nodes received the gossip!" : "All living nodes received the gossip!"));
        datagrams = sum("udp_packets_out") - datagrams;
        bytes = sum("udp_bytes_out") + sum("tcp_bytes_out") - bytes;
        payloads = sum("rumor_payloads_in") - payloads;
        await(() -> detected() == kill, DETECTION);
        return result(joinMillis, datagrams, bytes, payloads);
    }

    /** Starts the nodes, and waits until they know each other. */
    private double join(Cluster cluster) throws IOException, InterruptedException {
        long began = System.nanoTime();
        try (Progress joining = output.progress("joining", count)) {
            for (int i = 0; i < count; i++) start(i, cluster);
            // Each node must learn of each other node, so the work grows with the square of their number.
            Duration patience = Duration.ofMinutes(2).plusSeconds((long) count * count / 2_000);
            for (Grapevine node : nodes) {
                long left = Math.max(0, patience.toNanos() - (System.nanoTime() - began));
                node.awaitMembers(nodes.size(), Duration.ofNanos(left));
                joining.step();
            }
        }
        for (int i = 0; i < nodes.size(); i++) {
            int node = i;
            nodes.get(i).listen(event -> onEvent(node, event, cluster));
        }
        return millisSince(began);
    }

    private void start(int number, Cluster cluster) throws IOException {
        Grapevine.Builder builder = cluster.next()
                .profile(count <= 200 ? Profile.LOCAL : Profile.LAN)
                .gossipMode(exchange)
                .fanout(fanout)
                .gossipInterval(interval);
        Grapevine node =
                cluster.world(loss).withSettings(DemoCommand::exchangeAlways).start(recorded(builder)::start);
        cluster.started(node.address());
        nodes.add(node);
        byName.put(node.name(), number);
    }

    /** As in the textbook, nodes exchange in every period, even when nothing is new. */
    private static NodeSettings exchangeAlways(NodeSettings settings) {
        RumorSettings rumors = settings.rumors();
        return settings.withRumors(new RumorSettings(rumors.intervalNanos(), rumors.fanout(), rumors.mode(), true));
    }

    private synchronized void onEvent(int node, Event event, Cluster cluster) {
        if (event instanceof Rumor rumor && !deliveries.containsKey(node)) {
            Integer from = rumor.hops() == 0 ? null : cluster.at(rumor.from());
            double millis = (nodes.get(node).startNanos() + rumor.atNanos() - beganNanos) / 1e6;
            deliveries.put(node, new Delivery(node, from, Numbers.round(millis), rumor.hops()));
            if (progress != null) progress.at(deliveries.size());
            if (rumor.hops() > 0)
                printLine("Node " + node + " received gossip: " + message + "  "
                        + Output.faint("(from " + (from == null ? "a stopped node" : "node " + from) + ", "
                                + Numbers.millis(millis) + ", hop " + rumor.hops() + ")"));
        } else if (event instanceof MemberChanged change && change.kind() == Kind.FAILED) {
            Integer failed = byName.get(change.member().name());
            Death death = failed == null ? null : deaths.get(failed);
            if (death == null || deaths.containsKey(node)) return;
            death.seenBy.set(node);
            if (death.detectedMillis == null) {
                death.detectedMillis = Numbers.round(millisSince(death.atNanos));
                death.evidence = "by node-" + node + " " + change.evidence().describe();
                printLine("Node " + node + " detected the crash of node " + failed + " after "
                        + Numbers.millis(death.detectedMillis));
            }
        }
        notifyAll();
    }

    private void printLine(String line) {
        if (!output.isJson()) output.printLine(line);
    }

    /** Kills nodes at once while the rumor spreads, since that may take only a few milliseconds. */
    private void kill(Cluster cluster) {
        List<Integer> order = new ArrayList<>();
        for (int i = 1; i < nodes.size(); i++) order.add(i);
        Collections.shuffle(order, cluster.random);
        for (int victim : order.subList(0, kill)) {
            synchronized (this) {
                deaths.put(victim, new Death());
            }
            nodes.get(victim).kill();
            printLine(Output.bad("Node " + victim + " crashes"));
        }
    }

    private synchronized void await(BooleanSupplier done, Duration most) throws InterruptedException {
        long until = System.nanoTime() + most.toNanos();
        // If the time runs out, the result says what is missing.
        for (long left; !done.getAsBoolean() && (left = until - System.nanoTime()) > 0; )
            TimeUnit.NANOSECONDS.timedWait(this, left);
    }

    /** How many living nodes have the rumor. */
    private synchronized int informed() {
        return (int) deliveries.keySet().stream()
                .filter(node -> !deaths.containsKey(node))
                .count();
    }

    /** How many dead nodes every living node reported as failed. */
    private synchronized int detected() {
        int living = nodes.size() - deaths.size();
        return (int) deaths.values().stream()
                .filter(death -> death.seenBy.cardinality() == living)
                .count();
    }

    private Duration patience() {
        long periods = 60 + (long) (60 / (1 - loss));
        // On a busy machine a hundred nodes cannot keep their periods.
        return interval.multipliedBy(periods).plusSeconds(30 + count / 5);
    }

    private synchronized DemoResult result(double joinMillis, long datagrams, long bytes, long payloads) {
        List<Delivery> all = deliveries.values().stream()
                .sorted(Comparator.comparingDouble(Delivery::millis))
                .toList();
        Double spread = informed() < nodes.size() - deaths.size()
                ? null
                : (Double) all.stream()
                        .filter(each -> !deaths.containsKey(each.node()))
                        .mapToDouble(Delivery::millis)
                        .max()
                        .orElse(0);
        long relayed = all.stream().filter(each -> each.hop() > 0).count();
        List<DemoResult.Failure> failures = new ArrayList<>();
        deaths.forEach(
                (node, death) -> failures.add(new DemoResult.Failure(node, death.detectedMillis, death.evidence)));
        Double expected = expectedPeriods();
        return new DemoResult(
                nodes.size(),
                informed(),
                exchangeWord(),
                fanout,
                interval.toNanos() / 1e6,
                loss,
                deaths.size(),
                detected(),
                Numbers.round(joinMillis),
                spread,
                spread == null ? null : Numbers.round(spread * 1e6 / interval.toNanos()),
                expected == null ? null : Numbers.round(expected),
                datagrams,
                bytes,
                relayed == 0 ? null : Numbers.round((double) payloads / relayed),
                all,
                failures);
    }

    /** The periods that a rumor needs in theory; null if the loss is so high that the model takes too long. */
    private @Nullable Double expectedPeriods() {
        if (count == 1) return 0.0;
        double push = Math.pow(1 - loss, 3); // an offer, a request and the payload
        double pull = Math.pow(1 - loss, 4); // a digest before these three
        if (Math.min(push, pull) < 0.01) return null;
        int runs = Math.max(20, Math.min(1_000, 200_000 / count));
        var way = dev.grapevine.sim.epidemic.Exchange.of(exchangeWord());
        int peers = Math.min(fanout, count - 1);
        // Always one seed, so that the same question has the same answer.
        return PeriodOracle.estimate(count, way, peers, Contacts.AT_ONCE, push, pull, runs, 1)
                .mean();
    }

    private long sum(String counter) {
        long sum = 0;
        for (Grapevine node : nodes) sum += node.metrics().getOrDefault(counter, 0L);
        return sum;
    }

    private static double millisSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e6;
    }

    /** Reads {@code push-pull} and the other ways. */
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
