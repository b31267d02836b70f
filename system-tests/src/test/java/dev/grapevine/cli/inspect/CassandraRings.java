package dev.grapevine.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cassandra.CassandraEvent;
import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.node.CassandraObserver;
import dev.grapevine.core.Address;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows real rings through what operators do with them. Each node needs 700 MB and a while to start, so this runs by
 * itself: {@code scripts/cassandra-rings}.
 */
@Timeout(900)
class CassandraRings {
    private final String net = "127.79." + ProcessHandle.current().pid() % 250 + ".";
    private final List<RealCassandra> nodes = new ArrayList<>();
    private final List<CassandraEvent> events = new CopyOnWriteArrayList<>();
    private final long began = System.nanoTime();

    @TempDir
    private Path folder;

    @AfterEach
    void endAll() {
        for (RealCassandra each : nodes) each.close();
    }

    private void say(Object what) {
        String text = what.toString().replaceAll("\\p{Cc}", "?");
        System.out.printf(
                Locale.ROOT,
                "%6.1f %s%n",
                (System.nanoTime() - began) / 1e9,
                text.substring(0, Math.min(300, text.length())));
    }

    private RealCassandra start(String version, String... yaml) throws IOException, InterruptedException {
        int number = nodes.size() + 1;
        RealCassandra node =
                new RealCassandra(version, folder.resolve("node" + number), net + number, 7000, net + 1, yaml);
        nodes.add(node);
        say("starting " + node.address + " with " + version);
        node.start();
        say(node.address + " is in the ring");
        return node;
    }

    private CassandraObserver observe(RealCassandra node) throws IOException {
        return CassandraObserver.open(RealCassandra.CLUSTER, List.of(at(node)), event -> {
            events.add(event);
            if (!(event instanceof CassandraEvent.Changed changed
                    && changed.name().equals("LOAD"))) say(event);
        });
    }

    private static Address at(RealCassandra node) {
        return Address.parse(node.address, node.port);
    }

    /** Waits, and says how long that took. */
    private double await(String what, BooleanSupplier condition) throws InterruptedException {
        long start = System.nanoTime();
        while (!condition.getAsBoolean()) Thread.sleep(50);
        double seconds = (System.nanoTime() - start) / 1e9;
        say(String.format(Locale.ROOT, "%s: after %.1f s", what, seconds));
        return seconds;
    }

    private boolean happened(RealCassandra node, Predicate<CassandraEvent> wanted) {
        return events.stream().anyMatch(each -> each.endpoint().equals(at(node)) && wanted.test(each));
    }

    private boolean changed(RealCassandra node, String name, String after) {
        return happened(
                node,
                each -> each instanceof CassandraEvent.Changed changed
                        && changed.name().equals(name)
                        && changed.after().startsWith(after));
    }

    private static boolean allUp(ClusterSnapshot picture, int count) {
        return picture.complete()
                && picture.endpoints().stream()
                                .filter(each -> each.liveness() == Liveness.UP
                                        && each.status().equals("NORMAL"))
                                .count()
                        == count
                && picture.views().stream()
                        .allMatch(each -> each.failure() == null
                                && each.down().isEmpty()
                                && each.missing().isEmpty()
                                && each.statuses().isEmpty());
    }

    private static long countSchemas(ClusterSnapshot picture) {
        return picture.endpoints().stream().map(Endpoint::schema).distinct().count();
    }

    /** No node may list the observer, or have more of it in its log than the two connections. */
    private void assertNoTrace(Address observer) throws Exception {
        for (RealCassandra each : nodes) {
            assertThat(each.traces(observer)).isEmpty();
            if (each.isAlive())
                assertThat(((Map<?, ?>) each.read(RealCassandra.NET + "FailureDetector", "SimpleStatesWithPort"))
                                .keySet())
                        .noneMatch(address -> address.toString().endsWith(":" + observer.port()));
        }
    }

    @Test
    void aRingOfThreeThroughItsLife() throws Exception {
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

            String before = observer.snapshot().endpoints().getFirst().schema();
            first.cql("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}");
            first.cql("ALTER KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}");
            await("the new schema is everywhere", () -> {
                ClusterSnapshot picture = observer.snapshot();
                return countSchemas(picture) == 1
                        && !picture.endpoints().getFirst().schema().equals(before);
            });

            third.kill();
            double seconds =
                    await("the killed node is down", () -> happened(third, CassandraEvent.Down.class::isInstance));
            assertThat(seconds).isBetween(15.0, 40.0);
            await(
                    "the others take it for dead too",
                    () -> observer.snapshot().views().stream()
                            .filter(each -> each.failure() == null)
                            .allMatch(each -> each.down().contains(at(third))));

            events.clear();
            third.start();
            await("it was started anew and is up", () -> allUp(observer.snapshot(), 3));
            assertThat(happened(third, CassandraEvent.Restarted.class::isInstance))
                    .isTrue();

            events.clear();
            third.stop();
            await("the stopped node is down", () -> happened(third, CassandraEvent.Down.class::isInstance));
            third.start();
            await("all three are up", () -> allUp(observer.snapshot(), 3));

            third.call(RealCassandra.DB + "StorageService", "decommission", Map.of("boolean", true));
            await("it has left", () -> changed(third, "STATUS", "LEFT"));
            assertThat(changed(third, "STATUS", "LEAVING")).isTrue();
            third.stop();
            assertNoTrace(address);
        }
        assertNoTrace(address);
    }

    @Test
    void aNodeThatEncrypts(@TempDir Path other) throws Exception {
        TestKeys keys = TestKeys.in(other);
        RealCassandra node = start(
                "5.0.9",
                "server_encryption_options: {internode_encryption: all, require_client_auth: true, keystore: "
                        + keys.file() + ", keystore_password: secret, truststore: " + keys.file()
                        + ", truststore_password: secret}");
        Address here = CassandraObserver.localAddressFor(at(node));
        List<Address> nodes = List.of(at(node));
        Address address;
        try (CassandraObserver observer = CassandraObserver.open(
                RealCassandra.CLUSTER, here, here, keys.context(), nodes, settings -> settings, events::add)) {
            address = observer.address();
            await("it is up", () -> allUp(observer.snapshot(), 1));
        }
        assertNoTrace(address);
    }

    @Test
    void aRingInMidUpgrade() throws Exception {
        RealCassandra first = start("4.1.8");
        RealCassandra second = start("4.1.8");
        try (CassandraObserver observer = observe(first)) {
            await("both are up", () -> allUp(observer.snapshot(), 2));
            second.stop();
            second.start("5.0.9");
            await(
                    "the upgraded node is up",
                    () -> allUp(observer.snapshot(), 2) && changed(second, "RELEASE_VERSION", "5.0.9"));
            say(CassandraTap.view("", observer.snapshot(), List.of()).warnings());
            assertNoTrace(observer.address());
        }
    }
}
