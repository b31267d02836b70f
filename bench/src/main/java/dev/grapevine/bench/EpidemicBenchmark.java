package dev.grapevine.bench;

import dev.grapevine.sim.epidemic.Dissemination;
import dev.grapevine.sim.epidemic.Epidemic;
import dev.grapevine.sim.epidemic.Exchange;
import dev.grapevine.sim.epidemic.Experiment;
import dev.grapevine.sim.epidemic.Summary;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Warmup;

/** Measures one run of the epidemic engine, from one informed node to all, on all CPU cores. */
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 2)
@Measurement(iterations = 5)
public class EpidemicBenchmark extends Microbenchmark {
    @Param({"1000000", "100000000"})
    int nodes;

    @Param({"push", "pull", "push-pull"})
    String exchange = "";

    private long seed;

    /** The whole epidemic. */
    @Benchmark
    public Summary epidemic() {
        return new Experiment(
                        Epidemic.of(nodes, Exchange.of(exchange), 1),
                        new Dissemination.AntiEntropy(),
                        1,
                        ++seed,
                        Runtime.getRuntime().availableProcessors())
                .run(Experiment.Progress.NONE);
    }
}
