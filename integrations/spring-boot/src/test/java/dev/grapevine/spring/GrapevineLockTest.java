package dev.grapevine.spring;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.DistributedLock;
import dev.grapevine.coordination.Lease;
import dev.grapevine.coordination.LeaseLostException;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.Ordered;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A real database and transaction manager around a simulated node. */
@Tag("slow")
class GrapevineLockTest {
    private final SimulatedCluster cluster = SimulatedCluster.of(3, 1);
    private final DriverManagerDataSource database =
            new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    private final JdbcTemplate jdbc = new JdbcTemplate(database);
    private final JdbcTransactionManager manager = new JdbcTransactionManager(database);
    private final TransactionTemplate transactions = new TransactionTemplate(manager);

    @EnableTransactionManagement
    static class LastTransactions {}

    @EnableTransactionManagement(order = -1000)
    static class EarlyTransactions {}

    @EnableTransactionManagement(order = Ordered.HIGHEST_PRECEDENCE)
    static class FirstTransactions {}

    static class Accounts {
        @GrapevineLock(name = "${lock:account}", key = "#id", waitTime = "${wait:10s}", timeout = "${timeout:}")
        @Transactional
        void change(@Nullable Object id, Runnable work) {
            work.run();
        }

        @GrapevineLock(name = "account", key = "#id")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void changeAlone(String id, Runnable work) {
            work.run();
        }

        @GrapevineLock(name = "all", timeout = "${timeout:}")
        void audit(Runnable work) {
            work.run();
        }
    }

    @BeforeEach
    void start() {
        jdbc.execute("create table writes (text varchar)");
        Groups.start(cluster);
    }

    @AfterEach
    void stop() {
        jdbc.execute("shutdown");
        cluster.close();
    }

    private ApplicationContextRunner application(int node, Class<?> order) {
        return SimulatedContexts.on(cluster.node(node))
                .withUserConfiguration(order)
                .withBean(JdbcTransactionManager.class, () -> manager)
                .withBean(Accounts.class);
    }

    private void withAccounts(Consumer<Accounts> test, String... properties) {
        application(0, LastTransactions.class)
                .withPropertyValues(properties)
                .run(context -> test.accept(context.getBean(Accounts.class)));
    }

    private DistributedLock elsewhere(String lock) {
        return Groups.group(cluster.node(1)).lock(lock);
    }

    private boolean isHeld(String lock) {
        return elsewhere(lock).holder().join().isPresent();
    }

    private void write(String text) {
        jdbc.update("insert into writes values (?)", text);
    }

    private List<String> committed() {
        return jdbc.queryForList("select text from writes", String.class);
    }

    private static void never() {
        throw new AssertionError("the method has run");
    }

    @Test
    void theMethodRunsOnItsCallersThreadAndGetsItsFencingToken() {
        withAccounts(accounts -> {
            Thread caller = Thread.currentThread();
            accounts.change("ann", () -> {
                assertThat(Thread.currentThread()).isSameAs(caller);
                accounts.audit(() -> assertThat(CurrentLock.lease()).asString().startsWith("lock all "));
                assertThat(elsewhere("account/ann").holder().join())
                        .hasValue(new DistributedLock.Holder(
                                "node-0", CurrentLock.lease().fencingToken()));
                assertThat(isHeld("account/bob")).isFalse();
            });
            assertThat(isHeld("account/ann")).isFalse();
            assertThatThrownBy(CurrentLock::lease).hasMessageContaining("in no method with @GrapevineLock");
        });
    }

    @Test
    void callersOnOneInstanceAndOnTwoLoseNoUpdate() {
        int[] balance = {0};
        Runnable deposit = () -> {
            int before = balance[0];
            cluster.runFor(ofMillis(300));
            balance[0] = before + 1;
        };
        withAccounts(first -> application(1, LastTransactions.class).run(context -> {
            for (int i = 0; i < 3; i++) {
                cluster.after(0, ofMillis(1), () -> first.change("ann", deposit));
                cluster.after(
                        1, ofMillis(1), () -> context.getBean(Accounts.class).change("ann", deposit));
            }
            cluster.runFor(ofSeconds(5));
            assertThat(balance[0]).isEqualTo(6);
        }));
    }

    @ParameterizedTest
    @ValueSource(classes = {LastTransactions.class, EarlyTransactions.class})
    void theLockEnclosesTheTransaction(Class<?> order) {
        List<Boolean> held = new ArrayList<>();
        manager.addListener(new TransactionExecutionListener() {
            @Override
            public void beforeBegin(TransactionExecution transaction) {
                held.add(isHeld("account/ann"));
            }

            @Override
            public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
                held.add(isHeld("account/ann"));
            }
        });

        application(0, order).run(context -> context.getBean(Accounts.class).change("ann", () -> {}));

        assertThat(held).containsExactly(true, true);
    }

    @Test
    void anOrderOfTransactionsThatNothingCanPrecedeStopsTheStart() {
        application(0, FirstTransactions.class)
                .run(context -> assertThat(context).getFailure().hasMessageContaining("add 1 to the order"));
    }

    @Test
    void withinACallersTransactionTheLockIsHeldUntilThatHasEnded() {
        withAccounts(accounts -> {
            for (boolean fails : List.of(false, true)) {
                transactions.executeWithoutResult(status -> {
                    accounts.change("ann", () -> write("first"));
                    assertThat(isHeld("account/ann")).isTrue();
                    accounts.change("ann", () -> write("second"));
                    if (fails) status.setRollbackOnly();
                });
                assertThat(isHeld("account/ann")).isFalse();
            }
            assertThat(committed()).containsExactly("first", "second");
        });
    }

    @Test
    void aCallFromATransactionThatHasCommittedReleasesItsLock() {
        withAccounts(accounts -> {
            transactions.executeWithoutResult(status ->
                    TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void afterCommit() {
                            accounts.changeAlone("ann", () -> write("ann"));
                        }

                        @Override
                        public void afterCompletion(int outcome) {
                            accounts.changeAlone("bob", () -> write("bob"));
                        }
                    }));

            assertThat(committed()).containsExactly("ann", "bob");
            assertThat(List.of("account/ann", "account/bob")).noneMatch(this::isHeld);
        });
    }

    @Test
    void aThreadEntersItsLockAgainAndAnExceptionReleasesIt() {
        withAccounts(accounts -> {
            assertThatThrownBy(() -> accounts.audit(() -> {
                        Lease outer = CurrentLock.lease();
                        accounts.audit(() -> assertThat(CurrentLock.lease()).isSameAs(outer));
                        assertThat(isHeld("all")).isTrue();
                        throw new IllegalStateException("expected");
                    }))
                    .hasMessage("expected");
            assertThat(isHeld("all")).isFalse();
        });
    }

    @Test
    void aHolderThatIsCutOffIsRolledBack() {
        withAccounts(accounts -> {
            assertThatThrownBy(() -> accounts.change("ann", () -> {
                        write("lost");
                        cluster.after(ofSeconds(20), cluster.partition(0)::heal);
                        cluster.runFor(ofSeconds(40));
                    }))
                    .isInstanceOf(LeaseLostException.class);
            accounts.change("ann", () -> write("held"));

            assertThat(committed()).containsExactly("held");
        });
    }

    @Test
    void aLockThatOutlastsItsTimeoutFailsTheCallOrTheCallersTransaction() {
        withAccounts(
                accounts -> {
                    assertThatThrownBy(() -> accounts.audit(() -> {
                                cluster.runFor(ofSeconds(3));
                                assertThatThrownBy(() -> accounts.audit(GrapevineLockTest::never))
                                        .isInstanceOf(LeaseLostException.class);
                            }))
                            .isInstanceOf(LeaseLostException.class);
                    assertThatThrownBy(() -> transactions.executeWithoutResult(status -> {
                                accounts.change("ann", () -> write("lost"));
                                cluster.runFor(ofSeconds(3));
                            }))
                            .isInstanceOf(LeaseLostException.class);
                    transactions.executeWithoutResult(status -> write("unrelated"));

                    assertThat(committed()).containsExactly("unrelated");
                },
                "timeout=2s");
    }

    @ParameterizedTest
    @CsvSource({"0, 0, another caller", "3s, 3, node-1"})
    void aCallIsRefusedAfterItsWaitTime(String waitTime, long seconds, String message) {
        elsewhere("account/ann").acquire(ofSeconds(1)).join();
        withAccounts(
                accounts -> {
                    Duration start = cluster.now();
                    assertThatThrownBy(() -> accounts.change("ann", GrapevineLockTest::never))
                            .hasMessageContaining(message)
                            .hasFieldOrPropertyWithValue("reason", CallRefusedException.Reason.LOCK_HELD);
                    assertThat(cluster.now().minus(start).toSeconds()).isEqualTo(seconds);
                    accounts.change("bob", () -> {});
                },
                "wait=" + waitTime);
    }

    @ParameterizedTest(name = "wait {0}, cut off for {1} s")
    @CsvSource({"0, 0", "0, 30", "1s, 0", "1s, 30", "10s, 0"})
    void aNodeWithoutAMajorityIsUnavailableAndDoesNotBlameOtherCallers(String waitTime, long cutOffSeconds) {
        withAccounts(
                accounts -> {
                    cluster.partition(0);
                    cluster.runFor(ofSeconds(cutOffSeconds));
                    List<Integer> statuses = new ArrayList<>();
                    for (int i = 0; i < 10; i++) {
                        String account = "account-" + i;
                        if (catchThrowable(() -> accounts.change(account, () -> {})) instanceof CallRefusedException e)
                            statuses.add(e.httpStatus());
                    }
                    assertThat(statuses).isNotEmpty().containsOnly(503);
                },
                "wait=" + waitTime);
    }

    @Test
    void anInterruptEndsTheWaitAndLeavesNoLockBehind() {
        Lease holder = elsewhere("account/ann").acquire(ofSeconds(1)).join();
        List<Object> outcome = new ArrayList<>();
        withAccounts(accounts -> {
            cluster.after(0, ofMillis(1), () -> {
                Thread.currentThread().interrupt();
                outcome.add(
                        catchThrowable(() -> accounts.change("ann", GrapevineLockTest::never))
                                instanceof RuntimeException);
                outcome.add(Thread.interrupted());
            });
            cluster.runFor(ofSeconds(1));
            holder.close();
            cluster.runFor(ofSeconds(1));

            assertThat(outcome).containsExactly(true, true);
            assertThat(isHeld("account/ann")).isFalse();
        });
    }

    /** A simulated future reports an interrupt by another exception. */
    @Test
    @Tag("nightly")
    void onARealNodeAnInterruptIsARefusal() {
        try (Grapevine node = Grapevine.start("real")) {
            Coordination group = Coordination.open(node, "shop", RingOptions.exclusive(1));
            group.lock("all").acquire(ofSeconds(30)).join();
            SimulatedContexts.on(node)
                    .withBean(Coordination.class, () -> group)
                    .withBean(Accounts.class)
                    .run(context -> {
                        Accounts accounts = context.getBean(Accounts.class);
                        Thread.currentThread().interrupt();
                        Throwable thrown = catchThrowable(() -> accounts.audit(GrapevineLockTest::never));

                        assertThat(Thread.interrupted()).isTrue();
                        assertThat(thrown)
                                .isInstanceOf(CallRefusedException.class)
                                .hasMessage("the wait for lock all was interrupted");
                    });
        }
    }

    @Test
    void longKeysHaveLocksOfTheirOwn() {
        String key = "ü".repeat(600);
        withAccounts(accounts -> accounts.change(key + "a", () -> {
            Lease first = CurrentLock.lease();
            accounts.change(key + "a", () -> assertThat(CurrentLock.lease()).isSameAs(first));
            accounts.change(key + "b", () -> assertThat(CurrentLock.lease()).isNotSameAs(first));
        }));
    }

    @Test
    void aKeyThatIsNullOrDiffersBetweenInstancesIsRefused() {
        withAccounts(accounts -> {
            assertThatThrownBy(() -> accounts.change(null, GrapevineLockTest::never))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageEndingWith("Accounts.change: it is null");
            record Ref(Object target) {}
            for (Object key :
                    List.of(new Object(), new byte[1], List.of("a", new Object()), new Ref(Optional.of(new byte[1]))))
                assertThatThrownBy(() -> accounts.change(key, GrapevineLockTest::never))
                        .hasMessageEndingWith("has no toString of its own");
        });
    }
}
