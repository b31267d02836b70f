package dev.grapevine.spring;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.JobRun;
import dev.grapevine.coordination.Lease;
import dev.grapevine.coordination.LeaseLostException;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.locks.Lock;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** A real database and transaction manager around a simulated node. */
@Tag("slow")
class CommitCheckTest {
    private static final Duration LONG = ofSeconds(60);

    private final SimulatedCluster cluster = SimulatedCluster.of(3, 1);
    private final DriverManagerDataSource database =
            new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    private final JdbcTemplate jdbc = new JdbcTemplate(database);
    private final JdbcTransactionManager manager = new JdbcTransactionManager(database);
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(CoordinationAutoConfiguration.class))
            .withUserConfiguration(Application.class)
            .withBean(Grapevine.class, () -> cluster.node(0), bean -> bean.setDestroyMethodName(""))
            .withBean(Coordination.class, this::group)
            .withBean(JdbcTransactionManager.class, () -> manager);

    @EnableConfigurationProperties(GrapevineProperties.class)
    @EnableTransactionManagement
    static class Application {}

    static class Invoices {
        private final CommitCheckTest test;
        private final List<Integer> attempts;

        Invoices(CommitCheckTest test, List<Integer> attempts) {
            this.test = test;
            this.attempts = attempts;
        }

        /** Ignores its cancellation, as a thread that waits for a socket does. */
        @GrapevineJob(name = "invoices", cron = "0 0 0 29 2 *", timeout = "${timeout:2s}", retries = 1)
        @Transactional
        void send(JobRun run) {
            test.write("attempt " + run.attempt());
            if (run.attempt() == 1) test.hang(ofSeconds(3));
            attempts.add(run.attempt());
        }
    }

    @BeforeEach
    void start() {
        jdbc.execute("create table writes (text varchar)");
        manager.setTransactionExecutionListeners(List.of());
        Groups.start(cluster);
    }

    @AfterEach
    void stop() {
        jdbc.execute("shutdown");
        cluster.close();
    }

    private Coordination group() {
        return Groups.group(cluster.node(0));
    }

    private void write(String text) {
        jdbc.update("insert into writes values (?)", text);
    }

    private List<String> committed() {
        return jdbc.queryForList("select text from writes", String.class);
    }

    private void inTransaction(Runnable work) {
        new TransactionTemplate(manager).executeWithoutResult(status -> work.run());
    }

    private void hang(Duration time) {
        Duration until = cluster.now().plus(time);
        while (cluster.now().compareTo(until) < 0) {
            try {
                cluster.runFor(Duration.ofMillis(100));
            } catch (RuntimeException interrupted) {
                Thread.interrupted();
            }
        }
    }

    private void writeAndGetCutOff() {
        write("lost");
        cluster.after(ofSeconds(20), cluster.partition(0)::heal);
        hang(ofSeconds(40));
    }

    private void underShedLock(Runnable task) {
        new DefaultLockingTaskExecutor(new GrapevineLockProvider(group())).executeWithLock(task, configuration(LONG));
    }

    private static LockConfiguration configuration(Duration atMost) {
        return new LockConfiguration(Instant.now(), "a", atMost, Duration.ZERO);
    }

    @Test
    void aRunThatHasTimedOutIsRolledBack() {
        List<Integer> attempts = new ArrayList<>();
        application.withBean(Invoices.class, () -> new Invoices(this, attempts)).run(context -> {
            cluster.runFor(ofSeconds(10));
            group().jobs().trigger("invoices").join();
            cluster.eventually("a retry", LONG, () -> attempts.size() == 2);
            assertThat(committed()).containsExactly("attempt 2");
        });
    }

    @Test
    void soIsWorkUnderALostLock() {
        application.run(context -> {
            assertThatThrownBy(group().lock("a").withLock(LONG, lease -> inTransaction(this::writeAndGetCutOff))::join)
                    .hasCauseInstanceOf(LeaseLostException.class);
            group().lock("a")
                    .withLock(LONG, lease -> inTransaction(() -> write("held")))
                    .join();
            assertThat(committed()).containsExactly("held");
        });
    }

    @Test
    void aLeaseFromAcquireCountsOnceItIsBound() {
        application.run(context -> {
            Lease lease = group().lock("a").acquire(LONG).join();
            var binding = lease.bindToCurrentThread();
            try (binding) {
                assertThatThrownBy(() -> inTransaction(this::writeAndGetCutOff)).isInstanceOf(LeaseLostException.class);
            }
            assertThat(committed()).isEmpty();
        });
    }

    @Test
    void aLockOfShedLockCountsOutsideAndInsideTheTransaction() {
        application.run(context -> {
            assertThatThrownBy(() -> underShedLock(() -> inTransaction(this::writeAndGetCutOff)))
                    .isInstanceOf(LeaseLostException.class);
            assertThatThrownBy(() -> inTransaction(() -> underShedLock(this::writeAndGetCutOff)))
                    .isInstanceOf(LeaseLostException.class);
            inTransaction(() -> underShedLock(() -> write("held")));
            assertThat(committed()).containsExactly("held");
        });
    }

    @Test
    void aLockOfShedLockThatIsLeftToExpireDoesNotFailItsThreadForEver() {
        application.run(context -> {
            underShedLock(() -> assertThat(new GrapevineLockProvider(group())
                            .lock(new LockConfiguration(Instant.now(), "b", ofSeconds(1), Duration.ZERO)))
                    .isPresent());
            assertThat(new GrapevineLockProvider(group()).lock(configuration(ofSeconds(1))))
                    .isPresent();
            cluster.runFor(ofSeconds(5));
            inTransaction(() -> write("unrelated"));
            assertThat(committed()).containsExactly("unrelated");
        });
    }

    @Test
    void aLockOfTheRegistryCountsOutsideAndInsideTheTransaction() {
        application.run(context -> {
            Lock lock = GrapevineLockRegistry.of(group()).obtain("a");
            lock.lock();
            assertThatThrownBy(() -> inTransaction(this::writeAndGetCutOff)).isInstanceOf(LeaseLostException.class);
            assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);

            assertThatThrownBy(() -> inTransaction(() -> {
                        lock.lock();
                        writeAndGetCutOff();
                        assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
                    }))
                    .isInstanceOf(LeaseLostException.class);
            inTransaction(() -> write("unrelated"));
            assertThat(committed()).containsExactly("unrelated");
        });
    }

    @Test
    void itNeedsSpringsTransactions() {
        application
                .withClassLoader(
                        new FilteredClassLoader("org.springframework.transaction.ConfigurableTransactionManager"))
                .run(context -> assertThat(context).doesNotHaveBean(CommitCheck.class));
    }
}
