package dev.grapevine.bench.membership;

import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.harness.Usage;
import dev.grapevine.bench.harness.Worker;
import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Figure;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** All nodes start at once with one seed. The runs share a JVM, so the first ones include JIT compilation. */
@Command(
        name = "join",
        description = "Time, CPU and traffic of a join storm, in a cluster of Grapevine.",
        footer = {"  bench/run join", "  bench/run join --members 1000 --loops 2 --jvm-option=-Xmx2g"})
public final class JoinSuite extends NodesSuite {
    @Option(names = "--loops", paramLabel = "N", description = "The event loops that the members share.")
    private int loops = 1;

    private record Storm(int members, int loops) implements Request<Map<Figure, Double>> {
        @Override
        public Map<Figure, Double> run(Worker worker) throws Exception {
            long cpu = Usage.processCpuNanos();
            try (Nodes nodes = new Nodes(members, loops, Nodes.Start.AT_ONCE)) {
                return Map.of(
                        Figure.JOIN_AT_ONCE_SECONDS, nodes.joinSeconds,
                        Figure.JOIN_CPU_SECONDS, (Usage.processCpuNanos() - cpu) / 1e9,
                        Figure.JOIN_DATAGRAMS, nodes.sum("udp_packets_out"),
                        Figure.JOIN_KIB, (nodes.sum("udp_bytes_out") + nodes.sum("tcp_bytes_out")) / 1024 / members,
                        Figure.PAUSED_SECONDS, nodes.sum("paused_nanos") / 1e9 / members);
            }
        }
    }

    public JoinSuite() {
        super(5);
    }

    @Override
    protected void validate() {
        super.validate();
        requireRange("--loops", loops, 1, members);
    }

    @Override
    protected void measure(Library library) throws IOException {
        runTrial(new Storm(members, loops), Duration.ofMinutes(10));
    }
}
