package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.seeds.JdbcArbiter;
import dev.grapevine.seeds.JdbcSeeds;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

class SeedProviderPropertiesIT {
    private static final ThreadLocal<String> tenant = new InheritableThreadLocal<>();

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(GrapevineAutoConfiguration.class))
            .withPropertyValues("grapevine.bind=127.0.0.1:0", "grapevine.profile=local");

    @Test
    void aNodeFindsItsPeerInTheApplicationsDatabase() {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:seeds;DB_CLOSE_DELAY=-1");
        try (Grapevine peer =
                Grapevine.builder("peer").seedProvider(JdbcSeeds.of(database)).start()) {
            application
                    .withBean(DataSource.class, () -> database)
                    .withPropertyValues("grapevine.seed-provider.jdbc.enabled=true")
                    .run(context -> await().until(() -> peer.liveMembers() == 2));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "jdbc.enabled=true, jdbc.data-source",
        "dns-srv.name=a..b, dns-srv.name",
        "kubernetes.namespace=shop, kubernetes.label-selector"
    })
    void anErrorNamesTheProperty(String setting, String property) {
        application
                .withPropertyValues("grapevine.seed-provider." + setting)
                .run(context ->
                        assertThat(context).getFailure().hasMessageContaining("grapevine.seed-provider." + property));
    }

    @Test
    void aMissingModuleIsNamed() {
        application
                .withClassLoader(new FilteredClassLoader("dev.grapevine.seeds"))
                .withPropertyValues("grapevine.seed-provider.dns-srv.name=_gossip._tcp.example.org")
                .run(context -> assertThat(context).getFailure().hasMessageContaining("grapevine-seeds"));
    }

    @Test
    void aRingKeepsItsRecordInTheApplicationsDatabase() {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:arbiter;DB_CLOSE_DELAY=-1");
        application
                .withBean(DataSource.class, () -> database)
                .withPropertyValues("grapevine.arbiter.jdbc.enabled=true")
                .run(context -> {
                    context.getBean(Grapevine.class).ring("jobs", RingOptions.exclusive(3));
                    JdbcArbiter reader = JdbcArbiter.of(database);
                    await().atMost(Duration.ofMinutes(1))
                            .until(() -> reader.read("default/jobs").isPresent());
                    reader.disconnect();
                });
    }

    @Test
    void theNodeGetsPastSpringsProxiesAndABusyPool() throws SQLException {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl("jdbc:h2:mem:proxied");
            pool.setMaximumPoolSize(1);
            AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
                @Override
                protected @Nullable Object determineCurrentLookupKey() {
                    return tenant.get();
                }
            };
            router.setTargetDataSources(Map.of("acme", new DriverManagerDataSource("jdbc:acme:unusable")));
            router.setDefaultTargetDataSource(pool);
            router.afterPropertiesSet();
            DataSource proxy = new TransactionAwareDataSourceProxy(new LazyConnectionDataSourceProxy(router));
            tenant.set("acme");
            try (Connection theOnlyOne = pool.getConnection()) {
                application
                        .withBean(DataSource.class, () -> proxy)
                        .withPropertyValues(
                                "grapevine.seed-provider.jdbc.enabled=true", "grapevine.arbiter.jdbc.enabled=true")
                        .run(context -> {
                            context.getBean(Grapevine.class).ring("jobs", RingOptions.exclusive());
                            await().untilAsserted(() -> assertThat(tables(theOnlyOne))
                                    .containsExactly("GRAPEVINE_ARBITER", "GRAPEVINE_SEEDS"));
                        });
            } finally {
                tenant.remove();
            }
        }
    }

    private static List<String> tables(Connection connection) {
        return new JdbcTemplate(new SingleConnectionDataSource(connection, true))
                .queryForList(
                        "SELECT table_name FROM information_schema.tables WHERE table_schema = 'PUBLIC' ORDER BY 1",
                        String.class);
    }
}
