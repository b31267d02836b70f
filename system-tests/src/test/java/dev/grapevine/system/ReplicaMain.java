package dev.grapevine.system;

import com.zaxxer.hikari.HikariDataSource;
import dev.grapevine.Arbiter;
import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.Lease;
import dev.grapevine.coordination.Schedule;
import dev.grapevine.seeds.JdbcArbiter;
import dev.grapevine.seeds.KubernetesArbiter;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * A replica of a service with an arbiter, which {@link ArbiterDrills} sets up through system properties. Unless it is
 * idle, it takes a lock and runs a job, and keeps both until it is stopped. It prints what becomes of them.
 */
final class ReplicaMain {
    private static final List<Connection> HELD = new ArrayList<>();
    private static final CompletableFuture<Void> STOPPING = new CompletableFuture<>();

    private ReplicaMain() {}

    public static void main(String[] arguments) throws Exception {
        Arbiter store = System.getProperty("database") == null ? leases() : table();
        Grapevine node = Grapevine.builder(System.getProperty("name"))
                .cluster(System.getProperty("cluster"))
                .bind(System.getProperty("bind"))
                .seeds(System.getProperty("seeds").split(","))
                .arbiter(Boolean.getBoolean("delayWrites") ? new DelayedWrites(store) : store)
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            STOPPING.complete(null);
            node.close();
        }));
        RingOptions options = RingOptions.exclusive();
        Long grace = Long.getLong("graceSeconds");
        long startNanos = System.nanoTime();
        Coordination group = Coordination.open(
                node, "shop", grace == null ? options : options.withGracePeriod(Duration.ofSeconds(grace)));
        awaitAvailable(group);
        System.out.println("available after " + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) + " ms");
        if (!Boolean.getBoolean("idle")) work(group);
        while (true) {
            awaitAvailable(group);
            System.out.println("has a lease, and " + node.health());
            Thread.sleep(1_000);
        }
    }

    private static void awaitAvailable(Coordination group) {
        while (true) {
            try {
                group.available(Duration.ofSeconds(2)).join();
                return;
            } catch (CompletionException e) {
                System.out.println(e.getCause().getMessage());
            }
        }
    }

    private static void work(Coordination group) {
        group.jobs().schedule("export", Schedule.fixedRate(Duration.ofSeconds(1)), run -> {
            System.out.println("runs the job");
            try {
                STOPPING.get();
            } catch (InterruptedException e) {
                System.out.println("has lost the job");
                throw e;
            }
        });
        Lease lease = group.lock("stock").acquire(Duration.ofHours(1)).join();
        lease.onLost(() -> System.out.println("has lost the lock"));
        STOPPING.thenRun(lease::close);
        System.out.println("holds the lock with token " + lease.fencingToken());
    }

    private static Arbiter leases() {
        return KubernetesArbiter.builder(System.getProperty("records"))
                .apiServer(System.getProperty("apiServer"))
                .caFile(Path.of(System.getProperty("caFile")))
                .tokenFile(Path.of(System.getProperty("tokenFile")))
                .build();
    }

    /** With a tenant, all connections of the pool are left in its schema. They are returned unless the pool is to be busy. */
    private static Arbiter table() throws SQLException {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(System.getProperty("database"));
        pool.setMaximumPoolSize(3);
        String tenant = System.getProperty("tenant");
        if (tenant != null) {
            for (int i = 0; i < pool.getMaximumPoolSize(); i++) {
                HELD.add(pool.getConnection());
                HELD.getLast().setAutoCommit(false);
                HELD.getLast().setSchema(tenant);
            }
            if (!Boolean.getBoolean("busyPool"))
                for (Connection connection : HELD)
                    try (connection;
                            Statement statement = connection.createStatement()) {
                        statement.execute("COMMIT"); // commit() uses a named statement, which fails behind PgBouncer
                    }
        }
        return JdbcArbiter.of(pool, System.getProperty("records"));
    }

    /** For a store that cannot be slowed down itself. */
    private record DelayedWrites(Arbiter store) implements Arbiter {
        @Override
        public Optional<String> read(String key) throws Exception {
            return store.read(key);
        }

        @Override
        public boolean compareAndSet(String key, String expected, String value) throws Exception {
            Thread.sleep(2_500);
            return store.compareAndSet(key, expected, value);
        }
    }
}
