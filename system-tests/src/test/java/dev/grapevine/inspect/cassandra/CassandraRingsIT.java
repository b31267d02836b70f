package dev.grapevine.inspect.cassandra;

import static dev.grapevine.system.Conditions.within;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cassandra.CassandraEvent;
import dev.grapevine.cassandra.CassandraEvent.Down.Cause;
import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.node.CassandraObserver;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.TestKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Observes real Cassandra rings through join, schema change, crash, restart, shutdown, decommission and upgrade. Needs
 * a JDK 17, 2.5 GB of memory and five to ten minutes; Maven downloads Cassandra. To run one scenario, append
 * {@code #method} to the class name.
 *
 * <pre>
 * scripts/maven -Plong verify -pl system-tests -am -Dit.test=CassandraRingsIT \
 *     -Dfailsafe.failIfNoSpecifiedTests=false
 * </pre>
 */
@Tag("long")
@Timeout(900)
class CassandraRingsIT {
    private final String net = "127.79." + ProcessHandle.current().pid() % 250 + ".";
    private final List<RealCassandra> nodes = new ArrayList<>();
    private final List<CassandraEvent> events = new CopyOnWriteArrayList<>();
    private final long startNanos = System.nanoTime();

    @TempDir
    private Path folder;

    @AfterEach
    void stopAll() {
        for (RealCassandra node : nodes) node.close();
    }

    private void log(Object message) {
        String text = message.toString().replaceAll("\\p{Cc}", "?");
        System.out.printf(
                Locale.ROOT,
                "%6.1f %s%n",
                (System.nanoTime() - startNanos) / 1e9,
                text.substring(0, Math.min(300, text.length())));
    }

    private RealCassandra start(String version, String... yaml) throws IOException, InterruptedException {
        int number = nodes.size() + 1;
        RealCassandra node =
                new RealCassandra(version, folder.resolve("node" + number), net + number, 7000, net + 1, yaml);
        nodes.add(node);
        log("starting " + node.address + " with " + version);
        node.start();
        log(node.address + " is in the ring");
        return node;
    }

    private CassandraObserver observe(RealCassandra node) throws IOException {
        return CassandraObserver.open(RealCassandra.CLUSTER, List.of(addressOf(node)), event -> {
            events.add(event);
            if (!(event instanceof CassandraEvent.Changed changed
                    && changed.name().equals("LOAD"))) log(event);
        });
    }

    private static Address addressOf(RealCassandra node) {
        return Address.parse(node.address, node.port);
    }

    /** Waits for a condition, and logs and returns the seconds it took. */
    private double await(String message, BooleanSupplier condition) {
        long start = System.nanoTime();
        within(Duration.ofMinutes(5)).alias(message).until(condition::getAsBoolean);
        double seconds = (System.nanoTime() - start) / 1e9;
        log(String.format(Locale.ROOT, "%s: after %.1f s", message, seconds));
        return seconds;
    }

    private boolean hasEvent(RealCassandra node, Predicate<CassandraEvent> filter) {
        return events.stream().anyMatch(item -> item.endpoint().equals(addressOf(node)) && filter.test(item));
    }

    private boolean isDown(RealCassandra node, Cause cause) {
        return hasEvent(node, event -> event instanceof CassandraEvent.Down down && down.cause() == cause);
    }

    private boolean changed(RealCassandra node, String name, String after) {
        return hasEvent(
                node,
                item -> item instanceof CassandraEvent.Changed changed
                        && changed.name().equals(name)
                        && changed.after().startsWith(after));
    }

    private static boolean allUp(ClusterSnapshot snapshot, int count) {
        return snapshot.complete()
                && snapshot.endpoints().stream()
                                .filter(item -> item.liveness() == Liveness.UP
                                        && item.status().equals("NORMAL"))
                                .count()
                        == count
                && snapshot.views().stream()
                        .allMatch(item -> item.failure() == null
                                && item.down().isEmpty()
                                && item.missing().isEmpty()
                                && item.statuses().isEmpty());
    }

    /** Returns whether a node's own ring has {@code count} nodes, none of which is joining. */
    private static boolean hasSettledRing(RealCassandra node, int count) throws Exception {
        String bean = RealCassandra.DB + "StorageService";
        return ((Map<?, ?>) node.read(bean, "EndpointWithPortToHostId")).size() == count
                && ((List<?>) node.read(bean, "JoiningNodesWithPort")).isEmpty();
    }

    private static long countSchemas(ClusterSnapshot snapshot) {
        return snapshot.endpoints().stream().map(Endpoint::schema).distinct().count();
    }

    /** Asserts that no node lists the observer or has logged more about it than its connections. */
    private void assertNoTrace(Address observer) throws Exception {
        for (RealCassandra node : nodes) {
            assertThat(node.traces(observer)).isEmpty();
            if (node.isAlive())
                assertThat(((Map<?, ?>) node.read(RealCassandra.NET + "FailureDetector", "SimpleStatesWithPort"))
                                .keySet())
                        .noneMatch(address -> address.toString().endsWith(":" + observer.port()));
        }
    }

    @Test
    void threeNodeLifecycle() throws Exception {
        RealCassandra first = start("5.0.9");
        Address address;
        try (CassandraObserver observer = observe(first)) {
            address = observer.address();
            await("the observer knows the first node", () -> allUp(observer.snapshot(), 1));
            RealCassandra second = start("5.0.9");
            RealCassandra third = start("5.0.9");
            await("all agree that three are up", () -> allUp(observer.snapshot(), 3));
            assertThat(changed(second, "STATUS", "BOOT") || changed(second, "STATUS", "NORMAL"))
                    .isTrue();

            // The observer can learn the status from the third node itself, a gossip round before the first does, which
            // rejects a new replication factor until then.
            within(Duration.ofMinutes(5)).until(() -> hasSettledRing(first, 3));
            String before = observer.snapshot().endpoints().getFirst().schema();
            first.cql("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}");
            first.cql("ALTER KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}");
            await("the new schema is everywhere", () -> {
                ClusterSnapshot snapshot = observer.snapshot();
                return countSchemas(snapshot) == 1
                        && !snapshot.endpoints().getFirst().schema().equals(before);
            });

            third.kill();
            double seconds =
                    await("the killed node is down", () -> hasEvent(third, CassandraEvent.Down.class::isInstance));
            assertThat(seconds).isBetween(15.0, 40.0);
            await(
                    "the other nodes see it as down too",
                    () -> observer.snapshot().views().stream()
                            .filter(item -> item.failure() == null)
                            .allMatch(item -> item.down().contains(addressOf(third))));

            events.clear();
            third.start();
            await("it restarted and is up", () -> allUp(observer.snapshot(), 3));
            assertThat(hasEvent(third, CassandraEvent.Restarted.class::isInstance))
                    .isTrue();

            events.clear();
            third.stop();
            await("the stopped node is down", () -> isDown(third, Cause.SHUT_DOWN));
            third.start();
            await("all three are up", () -> allUp(observer.snapshot(), 3));

            third.call(RealCassandra.DB + "StorageService", "decommission", Map.of("boolean", true));
            await("it has left", () -> changed(third, "STATUS", "LEFT") && isDown(third, Cause.LEFT));
            assertThat(changed(third, "STATUS", "LEAVING")).isTrue();
            third.stop();
            assertNoTrace(address);
        }
        assertNoTrace(address);
    }

    @Test
    void encryptedNode(@TempDir Path other) throws Exception {
        TestKeys keys = TestKeys.in(other);
        RealCassandra node = start(
                "5.0.9",
                "server_encryption_options: {internode_encryption: all, require_client_auth: true, keystore: "
                        + keys.file() + ", keystore_password: secret, truststore: " + keys.file()
                        + ", truststore_password: secret}");
        Address here = CassandraObserver.localAddressFor(addressOf(node));
        List<Address> nodes = List.of(addressOf(node));
        Address address;
        try (CassandraObserver observer = CassandraObserver.open(
                RealCassandra.CLUSTER, here, here, keys.context(), nodes, settings -> settings, events::add)) {
            address = observer.address();
            await("it is up", () -> allUp(observer.snapshot(), 1));
        }
        assertNoTrace(address);
    }

    @Test
    void rollingUpgrade() throws Exception {
        RealCassandra first = start("4.1.8");
        RealCassandra second = start("4.1.8");
        try (CassandraObserver observer = observe(first)) {
            await("both are up", () -> allUp(observer.snapshot(), 2));
            second.stop();
            second.start("5.0.9");
            await(
                    "the upgraded node is up",
                    () -> allUp(observer.snapshot(), 2) && changed(second, "RELEASE_VERSION", "5.0.9"));
            log(new CassandraAgreement(observer.snapshot()).notes());
            assertNoTrace(observer.address());
        }
    }
}
