package dev.grapevine.bench.membership;

import dev.grapevine.Grapevine;
import dev.grapevine.bench.harness.ChildJvm;
import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.harness.Usage;
import dev.grapevine.bench.harness.Worker;
import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.library.Placement;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Numbers;
import dev.grapevine.membership.MembershipEvent.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.DoubleStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Unlike {@link MembershipSuite}, it has a warm JVM and one event loop, and the members that it kills are processes. */
@Command(
        name = "cluster",
        description = "Joins, idle cost and the detection of killed processes, in a larger cluster of Grapevine.",
        footer = {"  bench/run cluster", "  bench/run cluster --members 500 --kills 0 --jvm-option=-Xmx1g"})
public final class ClusterSuite extends NodesSuite {
    private static final int IP_UDP_BYTES = 28;
    private static final int IDLE_SECONDS = 20;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Option(names = "--kills", paramLabel = "N", description = "How many processes to kill, one after another.")
    private int kills = 5;

    private record Trial(int members, int kills) implements Request<Map<Figure, Double>> {
        @Override
        public Map<Figure, Double> run(Worker worker) throws Exception {
            Map<Figure, Double> figures = new EnumMap<>(Figure.class);
            new Nodes(20, 1, Nodes.Start.AT_ONCE).close(); // to warm up
            System.gc();
            double emptyKib = Usage.residentKib();
            try (Nodes nodes = new Nodes(members, 1, Nodes.Start.ONE_AFTER_ANOTHER)) {
                figures.put(Figure.JOIN_SECONDS, nodes.joinSeconds);
            }
            try (Nodes nodes = new Nodes(members, 1, Nodes.Start.AT_ONCE)) {
                figures.put(Figure.JOIN_AT_ONCE_SECONDS, nodes.joinSeconds);
                TimeUnit.SECONDS.sleep(10); // until the gossip about joining is over
                idle(nodes, figures);
                System.gc();
                figures.put(Figure.RESIDENT_KIB, (Usage.residentKib() - emptyKib) / members);
                figures.put(Figure.PROCESS_KIB, Usage.residentKib() / members);
                if (kills > 0) detect(nodes, figures);
            }
            return figures;
        }

        private void idle(Nodes nodes, Map<Figure, Double> figures) throws InterruptedException {
            double bytes = sentBytes(nodes);
            long cpu = Usage.processCpuNanos();
            long start = System.nanoTime();
            TimeUnit.SECONDS.sleep(IDLE_SECONDS);
            double memberSeconds = (System.nanoTime() - start) / 1e9 * members;
            figures.put(Figure.IDLE_CPU_MILLIS, (Usage.processCpuNanos() - cpu) / 1e6 / memberSeconds);
            figures.put(Figure.IDLE_BYTES, (sentBytes(nodes) - bytes) / memberSeconds);
        }

        private static double sentBytes(Nodes nodes) {
            return nodes.sum("udp_bytes_out") + IP_UDP_BYTES * nodes.sum("udp_packets_out");
        }

        private void detect(Nodes nodes, Map<Figure, Double> figures) throws Exception {
            double[] byHalf = new double[kills];
            double[] byAll = new double[kills];
            for (int i = 0; i < kills; i++) {
                double[] seconds = kill(nodes, nodes.site.member(members + i));
                byHalf[i] = Numbers.median(seconds);
                byAll[i] = DoubleStream.of(seconds).max().orElseThrow();
            }
            figures.put(Figure.HALF_DETECTION_SECONDS, Numbers.median(byHalf));
            figures.put(Figure.DETECTION_SECONDS, Numbers.median(byAll));
            figures.put(
                    Figure.WORST_DETECTION_SECONDS, DoubleStream.of(byAll).max().orElseThrow());
        }

        /** Starts one more member in a process and kills that. Returns when each node declared it failed. */
        private double[] kill(Nodes nodes, Placement victim) throws Exception {
            try (ChildJvm process =
                    new ChildJvm(List.of("-XX:+UseSerialGC"), victim.directory().resolve("victim.log"))) {
                process.ask(new Worker.Start(Library.GRAPEVINE, victim), TIMEOUT);
                nodes.awaitMembers(members + 1);
                List<CompletableFuture<Long>> declarations = new ArrayList<>();
                for (Grapevine node : nodes.all) {
                    CompletableFuture<Long> declared = new CompletableFuture<>();
                    node.onMember(change -> {
                        if (change.kind() == Kind.FAILED
                                && change.member().name().equals(victim.name())) declared.complete(System.nanoTime());
                    });
                    declarations.add(declared.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
                }
                TimeUnit.SECONDS.sleep(3);
                long killed = System.nanoTime();
                process.kill();
                return declarations.stream()
                        .mapToDouble(declared -> (declared.join() - killed) / 1e9)
                        .toArray();
            }
        }
    }

    public ClusterSuite() {
        super(1);
    }

    @Override
    protected void validate() {
        super.validate();
        requireRange("--kills", kills, 0, 100);
    }

    @Override
    protected void measure(Library library) throws IOException {
        try {
            runTrial(new Trial(members, kills), TIMEOUT.multipliedBy(5L + kills).plusSeconds(IDLE_SECONDS));
        } finally {
            stopSharedJvm();
        }
    }
}
