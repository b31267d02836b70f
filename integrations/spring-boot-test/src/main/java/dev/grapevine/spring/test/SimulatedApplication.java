package dev.grapevine.spring.test;

import dev.grapevine.testkit.NoSuchNodeException;
import dev.grapevine.testkit.SimulatedCluster;
import dev.grapevine.testkit.SimulatedProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.util.function.ThrowingConsumer;
import org.springframework.util.function.ThrowingFunction;

/**
 * The instances of your application in a {@link SimulatedClusterTest}. Instance 0 runs on node 0 of the {@link SimulatedCluster}, and
 * so on. So the cluster's methods crash, pause, partition, start and add instances, and let time pass. An index outside the cluster
 * causes a {@link NoSuchNodeException}.
 */
public final class SimulatedApplication {
    /** Far more than the starter's own waits at a start, which take under a minute by default. */
    private static final Duration READY_TIMEOUT = Duration.ofMinutes(10);

    private final Site site;
    private final SimulatedCluster cluster;
    private final List<Instance> all = new ArrayList<>(); // also those that have ended
    private final Map<Integer, Instance> latest = new HashMap<>();
    private final Map<Integer, List<String>> redeployed = new HashMap<>();

    SimulatedApplication(Site site) {
        this.site = site;
        this.cluster = site.cluster;
    }

    void launch() {
        cluster.simulateDisks();
        cluster.launch(this::main);
        awaitReady();
    }

    private void main(SimulatedProcess process) {
        List<String> properties = new ArrayList<>(site.properties());
        properties.addAll(redeployed.getOrDefault(process.index(), List.of()));
        Instance instance = new Instance(site, process);
        all.add(instance);
        latest.put(process.index(), instance);
        instance.run(properties);
    }

    void dispose() {
        site.database.close();
        all.forEach(Instance::dispose);
    }

    Instance instance(int index) {
        cluster.node(index); // checks the index
        return Objects.requireNonNull(latest.get(index));
    }

    /**
     * Returns the context of an instance. A restart creates a new one.
     *
     * @throws IllegalStateException if the instance is down or still starting
     */
    public ApplicationContext context(int instance) {
        return instance(instance).context();
    }

    /**
     * Returns a bean of an instance, so that the test can look at it. What the test calls on it runs as the test, which no pause or
     * crash stops: use {@link #run} or {@link #call} for that.
     *
     * @throws IllegalStateException if the instance is down or still starting
     */
    public <B> B bean(int instance, Class<B> type) {
        return context(instance).getBean(type);
    }

    /**
     * Calls a bean on a thread of an instance, as a request would. The call begins when the test next waits, and stands still while
     * the instance is paused.
     *
     * @return a future whose {@code join()} waits in virtual time. It fails with what the code throws, or with an {@link
     *     IllegalStateException} if the instance is down, still starting or shutting down, or ends before the call does
     */
    public <B, T extends @Nullable Object> CompletableFuture<T> call(
            int instance, Class<B> type, ThrowingFunction<B, T> code) {
        return instance(instance)
                .submit("a call of " + type.getSimpleName(), context -> code.applyWithException(context.getBean(type)));
    }

    /** Like {@link #call}, for code without a result. */
    public <B> CompletableFuture<@Nullable Void> run(int instance, Class<B> type, ThrowingConsumer<B> code) {
        return this.<B, @Nullable Void>call(instance, type, bean -> {
            code.acceptWithException(bean);
            return null;
        });
    }

    /** Returns a new HTTP client without cookies. It needs Spring MVC. */
    public SimulatedBrowser newBrowser() {
        return new SimulatedBrowser(this, cluster);
    }

    /**
     * Returns the test's own access to the database that the instances share.
     *
     * @throws IllegalStateException if the application has no {@link DataSource} bean
     */
    public DataSource database() {
        return site.database.forTest();
    }

    /**
     * Runs until all instances that are up have started and are ready for traffic, as after {@link SimulatedCluster#start}. It fails
     * the test after ten minutes of virtual time.
     */
    public void awaitReady() {
        cluster.eventually(
                "all instances that are up are ready",
                READY_TIMEOUT,
                () -> latest.values().stream().allMatch(instance -> instance.isDown() || instance.isReady()));
    }

    /**
     * Shuts an instance down gracefully, as {@code SIGTERM} does, and runs until it has exited. Does nothing if it is down. This counts as
     * a fault, so shrinking may skip it.
     */
    public void stop(int instance) {
        if (cluster.fault(cluster.node(instance).name() + " is stopped"))
            instance(instance).stop();
    }

    /**
     * Does one step of a rolling deployment: it stops an instance gracefully, starts it again, and runs until that one is ready.
     * It fails the test if that takes ten minutes of virtual time. Shrinking never skips it, since the test may rely on its properties.
     *
     * @param properties as {@code key=value}. They override those of the annotation until the next redeployment of this instance
     */
    public void redeploy(int instance, String... properties) {
        String name = cluster.node(instance).name();
        cluster.note(name + " is redeployed" + (properties.length == 0 ? "" : " with " + List.of(properties)));
        instance(instance).stop();
        redeployed.put(instance, List.of(properties));
        cluster.start(instance);
        Instance started = instance(instance);
        cluster.eventually(name + " is ready", READY_TIMEOUT, () -> started.isDown() || started.isReady());
    }
}
