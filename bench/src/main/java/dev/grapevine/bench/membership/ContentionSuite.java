package dev.grapevine.bench.membership;

import dev.grapevine.Grapevine;
import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.harness.Worker;
import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Results;
import dev.grapevine.membership.MembershipEvent.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Two other processes for each core use all the CPU time that they can get. */
@Command(
        name = "contention",
        description = {
            "False failure declarations in a cluster of Grapevine while every core is busy.",
            "Fails if there is any. The log has the evidence for each."
        },
        footer = {"  bench/run contention", "  bench/run contention --members 50 --seconds 60"})
public final class ContentionSuite extends NodesSuite {
    @Option(names = "--seconds", paramLabel = "N", description = "How long to keep the cores busy.")
    private int seconds = 600;

    private record Trial(int members, int seconds) implements Request<Map<Figure, Double>> {
        @Override
        public Map<Figure, Double> run(Worker worker) throws Exception {
            AtomicLong suspected = new AtomicLong();
            AtomicLong failed = new AtomicLong();
            // The nodes and the busy processes end with this JVM.
            for (Grapevine node : new Nodes(members, 1, Nodes.Start.AT_ONCE).all)
                node.onMember(change -> {
                    if (change.kind() == Kind.SUSPECTED) suspected.incrementAndGet();
                    if (change.kind() != Kind.FAILED) return;
                    failed.incrementAndGet();
                    System.err.println(
                            node.name() + " declared " + change.member().name() + " failed: " + change.evidence());
                });
            for (int i = 0; i < 2 * Runtime.getRuntime().availableProcessors(); i++)
                new ProcessBuilder("sh", "-c", "while kill -0 $PPID; do :; done").start();
            TimeUnit.SECONDS.sleep(seconds);
            return Map.of(Figure.SUSPICIONS, suspected.doubleValue(), Figure.FALSE_FAILURES, failed.doubleValue());
        }
    }

    public ContentionSuite() {
        super(1);
    }

    @Override
    protected void validate() {
        super.validate();
        requireAtLeast("--seconds", seconds, 1);
    }

    @Override
    protected void measure(Library library) throws IOException {
        try {
            runTrial(new Trial(members, seconds), Duration.ofMinutes(5).plusSeconds(seconds));
        } finally {
            stopSharedJvm();
        }
    }

    @Override
    protected boolean finish(Results results) {
        return results.runs().stream()
                .flatMap(run -> run.measurements().stream())
                .allMatch(measurement -> measurement.get(Figure.FALSE_FAILURES) == 0);
    }
}
