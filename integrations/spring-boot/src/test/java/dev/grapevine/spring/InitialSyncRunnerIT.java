package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.SeedProvider;
import dev.grapevine.core.Address;
import dev.grapevine.seeds.JdbcSeeds;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.springframework.boot.DefaultApplicationArguments;

/** Spring Boot reports readiness when the runner returns. */
class InitialSyncRunnerIT {
    private static Future<Boolean> assertStaysUnready(Grapevine node) {
        FutureTask<Boolean> ready = new FutureTask<>(() -> {
            new InitialSyncRunner(node, Duration.ofMillis(300)).run(new DefaultApplicationArguments());
            return true;
        });
        Thread.startVirtualThread(ready);
        assertThatThrownBy(() -> ready.get(1, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
        return ready;
    }

    @Test
    void aNodeWhoseNameIsTakenIsNotReadyEvenWhenItCloses() {
        Future<Boolean> ready;
        try (Grapevine holder = Grapevine.start("orders-1");
                Grapevine duplicate =
                        Grapevine.start("orders-1", holder.address().toString())) {
            await().until(() -> duplicate.health().has(NodeHealth.Kind.NAME_CONFLICT));
            ready = assertStaysUnready(duplicate);
        }
        assertThatThrownBy(() -> ready.get(1, TimeUnit.MINUTES)).hasMessageContaining("closed before its initial sync");
    }

    @Test
    void aNodeIsNotReadyWhileItCannotJoinAPeerThatIs() throws Exception {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:readiness;DB_CLOSE_DELAY=-1");
        SeedProvider seeds = JdbcSeeds.of(database).withPollInterval(Duration.ofMillis(100));
        SeedProvider.Context unreachable =
                new SeedProvider.Context("default", "old", Address.loopback(1), Duration.ofHours(1), true);
        seeds.list(unreachable);
        try (Grapevine node = Grapevine.builder("new")
                .seedProvider(seeds)
                .coldStartTimeout(Duration.ofMillis(100))
                .start()) {
            Future<Boolean> ready = assertStaysUnready(node);
            assertThat(seeds.list(unreachable).ready()).containsExactly("127.0.0.1:1");

            seeds.deregister(unreachable);

            assertThat(ready.get(1, TimeUnit.MINUTES)).isTrue();
            await().until(() ->
                    seeds.list(unreachable).ready().contains(node.address().toString()));
        }
    }
}
