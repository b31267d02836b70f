package dev.grapevine.testkit.podlife;

import dev.grapevine.Grapevine;
import dev.grapevine.testkit.SimulatedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.random.RandomGenerator;

/**
 * The life of a service on Kubernetes, in virtual time: a seeded stream of rollouts, bad rollouts, autoscaling, drains,
 * spot losses, crashes, pauses, zone outages, partitions and outages of the arbiter, with reused addresses and old volumes.
 *
 * <pre>{@code
 * Report report = PodLife.of(7).replicas(5).days(30).deploy(new Orders()).run();
 * assertTrue(report.passed(), report::toString);
 * }</pre>
 *
 * It fails on a second owner, a resurrected key or a lost write, if anything does not work 30 s after an event, if
 * health misses a failure or raises a false alarm, or if heap
 * or idle traffic end above 1.2 times those of the first day. Not thread-safe.
 */
public final class PodLife {
    private static final int MAX_DRAWN_REPLICAS = 30;
    private static final int MAX_REPLICAS = 200;

    final long seed;
    final List<Application> applications = new ArrayList<>();
    int replicas;
    int days = 365;
    boolean hasVolumes;
    boolean hasArbiter = true;
    Consumer<Grapevine.Builder> customizer = builder -> {};

    private PodLife(long seed) {
        this.seed = seed;
        RandomGenerator random = new SplittableRandom(seed);
        replicas = (int) StrictMath.pow(MAX_DRAWN_REPLICAS + 1, random.nextDouble());
        hasVolumes = random.nextInt(4) == 0;
    }

    /** Returns a year with an arbiter. The seed also picks 1 to 30 replicas, and gives a quarter of the services volumes. */
    public static PodLife of(long seed) {
        return new PodLife(seed);
    }

    /**
     * Sets the usual number of replicas, around which the service is scaled.
     *
     * @throws IllegalArgumentException unless it is {@code 1..200}
     */
    public PodLife replicas(int replicas) {
        if (replicas < 1 || replicas > MAX_REPLICAS)
            throw new IllegalArgumentException("replicas must be from 1 to " + MAX_REPLICAS + ": " + replicas);
        this.replicas = replicas;
        return this;
    }

    /**
     * Sets the length; a year has 200 events.
     *
     * @throws IllegalArgumentException unless it is positive
     */
    public PodLife days(int days) {
        if (days < 1) throw new IllegalArgumentException("days must be at least 1: " + days);
        this.days = days;
        return this;
    }

    /** Sets whether it is a StatefulSet with data directories, in a temporary folder, or else a Deployment. */
    public PodLife volumes(boolean hasVolumes) {
        this.hasVolumes = hasVolumes;
        return this;
    }

    /** Sets whether the nodes have an arbiter. Without one, the run fails when its ring first loses the majority. */
    public PodLife arbiter(boolean hasArbiter) {
        this.hasArbiter = hasArbiter;
        return this;
    }

    /** Changes the settings of each node, which otherwise has a key, the tags {@code zone} and {@code host}, and the defaults. */
    public PodLife settings(Consumer<Grapevine.Builder> customizer) {
        this.customizer = this.customizer.andThen(customizer);
        return this;
    }

    /** Runs this application in every pod too. */
    public PodLife deploy(Application application) {
        applications.add(Objects.requireNonNull(application, "application must not be null"));
        return this;
    }

    /** Runs the scenario. The same settings give the same report. */
    public Report run() {
        return run(day -> {});
    }

    /** Runs the scenario, and passes the day to {@code progress} after each event. */
    public Report run(IntConsumer progress) {
        try (Volumes volumes = new Volumes();
                SimulatedCluster cluster = SimulatedCluster.of(1, seed)) {
            return new Run(this, cluster, volumes).run(progress);
        }
    }
}
