package dev.grapevine.spring.test;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.testkit.SimulatedCluster;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

class SharedDatabaseTest {
    @Retention(RetentionPolicy.RUNTIME)
    @SimulatedClusterTest(
            classes = Counters.class,
            shared = Diary.class,
            instances = 2,
            seeds = 1,
            properties = {
                "spring.main.web-application-type=none",
                "spring.datasource.url=jdbc:h2:./never;AUTO_SERVER=TRUE;MODE=PostgreSQL",
                "spring.sql.init.schema-locations=classpath:dev/grapevine/spring/test/rows.sql",
                "grapevine.cluster=counters"
            })
    @interface WithCounters {}

    @EnableAutoConfiguration
    static class Counters {
        @Autowired
        JdbcTemplate jdbc;

        @Autowired
        TransactionTemplate transactions;

        @Autowired
        Diary diary;

        /** Takes a second after each row. */
        void add(int amount, int... ids) {
            transactions.executeWithoutResult(status -> {
                for (int id : ids) {
                    jdbc.update("update counter set n = n + ? where id = ?", amount, id);
                    diary.sleep(ofSeconds(1));
                }
            });
        }
    }

    private static List<Integer> counts(SimulatedApplication application) {
        return new JdbcTemplate(application.database())
                .queryForList("select n from counter order by id", Integer.class);
    }

    @WithCounters
    @Tag("slow")
    void aPausedInstanceKeepsItsRowLocksAndACrashRollsItsTransactionBack(
            SimulatedApplication application, SimulatedCluster cluster) {
        CompletableFuture<?> holder = application.run(0, Counters.class, counters -> counters.add(1, 2));
        cluster.runFor(Duration.ofMillis(100));
        cluster.pause(0);
        Duration paused = cluster.now();
        assertThatThrownBy(application.run(1, Counters.class, counters -> counters.add(10, 1, 2))::join)
                .hasCauseInstanceOf(QueryTimeoutException.class);
        assertThat(cluster.now().minus(paused)).isBetween(ofSeconds(51), ofSeconds(52));

        CompletableFuture<?> batch = application.run(
                1,
                Counters.class,
                counters -> counters.jdbc.batchUpdate(
                        "update counter set n = n + 100 where id = ?", List.of(new Object[] {1}, new Object[] {2})));
        cluster.always("the batch waits", ofSeconds(10), () -> !batch.isDone());
        cluster.crash(0);
        batch.join();
        assertThat(holder).isCompletedExceptionally();
        assertThat(counts(application)).containsExactly(100, 100);

        cluster.start(0); // would fail if it ran the script again
        application.awaitReady();
        assertThat(counts(application)).containsExactly(100, 100);
    }

    @WithCounters
    @Tag("nightly")
    void aDeadlockEndsOneOfItsTransactions(SimulatedApplication application, SimulatedCluster cluster) {
        CompletableFuture<?> first = application.run(0, Counters.class, counters -> counters.add(1, 1, 2));
        cluster.runFor(Duration.ofMillis(100));
        CompletableFuture<?> second = application.run(1, Counters.class, counters -> counters.add(10, 2, 1));
        assertThatThrownBy(first::join).hasCauseInstanceOf(QueryTimeoutException.class);
        second.join();
        assertThat(counts(application)).containsExactly(10, 10);
    }

    @WithCounters
    @Tag("nightly")
    void writesTakeTimeSoThatARaceShows(SimulatedApplication application) {
        IntStream.range(0, 2)
                .mapToObj(instance -> application.run(
                        instance,
                        Counters.class,
                        counters -> counters.jdbc.update(
                                "update counter set n = ? where id = 1",
                                counts(application).getFirst() + 1)))
                .toList()
                .forEach(CompletableFuture::join);
        assertThat(counts(application)).containsExactly(1, 0);
        assertThat(new JdbcTemplate(application.database())
                        .queryForObject(
                                "select setting_value from information_schema.settings where setting_name = 'MODE'",
                                String.class))
                .isEqualTo("PostgreSQL");
    }
}
