package dev.grapevine.bench.membership;

import dev.grapevine.bench.harness.ChildJvm;
import dev.grapevine.bench.harness.Comparison;
import dev.grapevine.bench.harness.LocalCluster;
import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.harness.Usage;
import dev.grapevine.bench.harness.Worker;
import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Measurement;
import dev.grapevine.bench.results.Scenario;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Each library starts all its members in one cold JVM. */
@Command(
        name = "membership",
        description = "Joins, idle cost and failure detection, with all members in one process.",
        footer = {"  bench/run membership", "  bench/run membership --members 20 --libraries grapevine,memberlist"})
public final class MembershipSuite extends Comparison {
    private static final Path MEMBERLIST = Path.of("bench/peers/target/memberlist"); // bench/run builds it

    @Option(names = "--members", paramLabel = "N", description = "The size of the cluster, from 2 to 100.")
    private int members = 50;

    /** {@code bench/peers/memberlist} takes the same steps. */
    private record Trial(Library library, int members) implements Request<Map<Figure, Double>> {
        @Override
        public Map<Figure, Double> run(Worker worker) throws Exception {
            Map<Figure, Double> figures = new EnumMap<>(Figure.class);
            Usage.processCpuNanos(); // loads its classes
            double emptyKib = Usage.residentKib();
            long start = System.nanoTime();
            LocalCluster cluster = new LocalCluster(library, members);
            figures.put(Figure.JOIN_SECONDS, secondsSince(start));

            Thread.sleep(5_000);
            double bytes = Usage.loopbackBytes();
            long cpu = Usage.processCpuNanos();
            start = System.nanoTime();
            Thread.sleep(10_000);
            figures.put(Figure.IDLE_BYTES, (Usage.loopbackBytes() - bytes) / secondsSince(start) / members);
            figures.put(Figure.IDLE_CPU_MILLIS, (Usage.processCpuNanos() - cpu) / 1e6 / secondsSince(start) / members);
            figures.put(Figure.RESIDENT_KIB, (Usage.residentKib() - emptyKib) / members);

            start = System.nanoTime();
            if (cluster.kill(members / 2)) figures.put(Figure.DETECTION_SECONDS, secondsSince(start));
            return figures;
        }

        private static double secondsSince(long startNanos) {
            return (System.nanoTime() - startNanos) / 1e9;
        }
    }

    public MembershipSuite() {
        super(
                1,
                List.of(Library.GRAPEVINE, Library.ENCRYPTED, Library.JGROUPS_UDP, Library.MEMBERLIST),
                Library.JGROUPS,
                Library.SCALECUBE,
                Library.PEKKO);
    }

    @Override
    protected void validate() {
        requireRange("--members", members, 2, 100);
        require(
                !libraries().contains(Library.MEMBERLIST) || Files.exists(MEMBERLIST),
                "memberlist needs Go: install it, or choose other --libraries");
    }

    @Override
    protected void measure(Library library) throws IOException, InterruptedException {
        record(Measurement.of(
                Scenario.of(members, 0), library == Library.MEMBERLIST ? runMemberlist() : runJava(library)));
    }

    private Map<Figure, Double> runJava(Library library) throws IOException {
        try (ChildJvm jvm = startJvm(library.toString(), List.of(library), List.of("-Xmx2g"))) {
            return jvm.ask(new Trial(library, members), Duration.ofMinutes(10));
        }
    }

    private Map<Figure, Double> runMemberlist() throws IOException, InterruptedException {
        Process process = new ProcessBuilder(MEMBERLIST.toString(), String.valueOf(members))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        Map<Figure, Double> figures = process.inputReader()
                .lines()
                .map(line -> line.split(" ", 2))
                .collect(Collectors.toMap(words -> Figure.valueOf(words[0]), words -> Double.valueOf(words[1])));
        if (process.waitFor() != 0) throw new IOException("memberlist has exited with " + process.exitValue());
        if (!Usage.hasOwnNetwork()) figures.remove(Figure.IDLE_BYTES);
        return figures;
    }
}
