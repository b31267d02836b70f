package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.system.DiscoverySetup.Failover;
import dev.grapevine.system.DiscoverySetup.Losses;
import dev.grapevine.system.SpringBuild.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the same Spring applications on Grapevine and on Eureka at the same time, and writes a table to {@code
 * target/eureka-comparison.md}. Run it with {@code scripts/compare-eureka}.
 */
@Tag("long")
@Timeout(1_800)
class EurekaComparisonIT {
    /** Eureka's default self-preservation may keep a dead instance forever, so the observation needs an end. */
    private static final Duration LIMIT = Duration.ofSeconds(Long.getLong("failover.seconds", 90));

    private static final int EVICTIONS = 60;
    private static final List<String> FAST = List.of(
            "eureka.instance.lease-renewal-interval-in-seconds=5",
            "eureka.instance.lease-expiration-duration-in-seconds=10",
            "eureka.client.registry-fetch-interval-seconds=5",
            "eureka.server.enable-self-preservation=false",
            "eureka.server.eviction-interval-timer-in-ms=5000",
            "eureka.server.use-read-only-response-cache=false",
            "spring.cloud.loadbalancer.cache.ttl=5s");

    private final List<AutoCloseable> resources = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

    @TempDir
    Path directory;

    private interface Step<T> {
        T run(DiscoverySetup setup) throws Exception;
    }

    @AfterEach
    void stop() throws Exception {
        threads.shutdownNow();
        threads.close();
        for (AutoCloseable resource : resources) resource.close();
    }

    @Test
    void grapevineSparesADeadInstanceSoonerAndLosesNoRequestInARestart() throws Exception {
        SpringBuild server = SpringBuild.web(directory, Release.BOOT_4, "netflix-eureka-server")
                .compile("Eureka");
        SpringBuild eureka = SpringBuild.web(directory, Release.BOOT_4, "netflix-eureka-client")
                .compile("Orders", "Client");
        Future<DiscoverySetup> defaults = threads.submit(() -> startEureka(server, eureka, List.of()));
        Future<DiscoverySetup> fast = threads.submit(() -> startEureka(server, eureka, FAST));
        List<DiscoverySetup> setups = List.of(startGrapevine(), defaults.get(), fast.get());

        List<Long> evictions = setups.getFirst().evict(EVICTIONS);
        List<Failover> failovers = inParallel(setups, setup -> setup.kill(LIMIT));
        List<Losses> losses = inParallel(setups, DiscoverySetup::restart);

        String table = String.format(
                Locale.ROOT,
                """
                | three instances | Grapevine | Eureka, defaults | Eureka, fast settings |
                |---|---|---|---|
                | `kill -9` until the client's last request to that instance | %s |
                | requests lost in a rolling restart | %s |
                | eviction until all instances have it, median and maximum of %d | %.1f ms, %.1f ms | no such feature | no such feature |

                %s, %d cores. Fast settings: `%s`.
                """,
                cells(failovers),
                cells(losses),
                EVICTIONS,
                evictions.get(EVICTIONS / 2) / 1e3,
                evictions.getLast() / 1e3,
                Release.BOOT_4,
                Runtime.getRuntime().availableProcessors(),
                String.join("`, `", FAST));
        Files.writeString(Files.createDirectories(Path.of("target")).resolve("eureka-comparison.md"), table);
        System.out.println(table);

        assertThat(failovers.getFirst().millis())
                .isLessThan(3_000)
                .isLessThan(failovers.get(1).millis() / 10);
        assertThat(losses.getFirst().lost()).isEmpty();
        assertThat(losses.getFirst().sent()).isGreaterThan(100);
    }

    /** All instances change their addresses in the restart, so the seed is a plain node, in place of a DNS name. */
    private DiscoverySetup startGrapevine() throws Exception {
        SpringBuild build = SpringBuild.web(directory, Release.BOOT_4, "loadbalancer")
                .withGrapevine()
                .compile("Orders", "Client");
        Grapevine seed = Grapevine.builder("seed").cluster("shop").start();
        resources.add(seed::kill);
        return start(build, List.of("grapevine.cluster=shop", "grapevine.seeds=127.0.0.1:" + seed.port()));
    }

    private DiscoverySetup startEureka(SpringBuild server, SpringBuild applications, List<String> settings)
            throws IOException {
        List<String> common = with(settings, "eureka.instance.hostname=localhost");
        // A standalone server, as in Spring Cloud's guide.
        SpringProcess registry = server.start(
                "Eureka",
                with(
                        common,
                        "eureka.client.register-with-eureka=false",
                        "eureka.client.fetch-registry=false",
                        "eureka.client.service-url.defaultZone=http://localhost:${server.port}/eureka/"));
        resources.add(registry);
        registry.awaitReady();
        return start(
                applications,
                with(common, "eureka.client.service-url.defaultZone=http://localhost:" + registry.port() + "/eureka/"));
    }

    private DiscoverySetup start(SpringBuild build, List<String> properties) throws IOException {
        DiscoverySetup setup = new DiscoverySetup(build, properties);
        resources.add(setup);
        setup.startAll();
        return setup;
    }

    private <T> List<T> inParallel(List<DiscoverySetup> setups, Step<T> step) throws Exception {
        List<Callable<T>> tasks =
                setups.stream().<Callable<T>>map(setup -> () -> step.run(setup)).toList();
        List<T> results = new ArrayList<>();
        for (Future<T> result : threads.invokeAll(tasks)) results.add(result.get());
        return results;
    }

    private static List<String> with(List<String> properties, String... more) {
        return Stream.concat(properties.stream(), Stream.of(more)).toList();
    }

    private static String cells(List<?> values) {
        return values.stream().map(Object::toString).collect(Collectors.joining(" | "));
    }
}
