package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Arbiter;
import dev.grapevine.seeds.JdbcArbiter;
import java.util.Map;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.SystemEnvironmentPropertySource;

class ArbiterFactoryTest {
    @EnableConfigurationProperties({ArbiterProperties.class, SeedProviderProperties.class})
    static class Settings {}

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withUserConfiguration(Settings.class)
            .withBean(DataSource.class, JdbcDataSource::new);
    private final ApplicationContextRunner pod = application.withPropertyValues(
            "grapevine.seed-provider.kubernetes.label-selector=app=orders",
            "grapevine.seed-provider.kubernetes.namespace=shop",
            "grapevine.seed-provider.kubernetes.api-server=https://127.0.0.1:1");

    private static void assertArbiter(ApplicationContextRunner runner, int seedSources, String expected) {
        runner.run(context -> assertThat(new ArbiterFactory(context)
                        .create(seedSources)
                        .map(Object::toString)
                        .orElse("none"))
                .isEqualTo(expected));
    }

    @ParameterizedTest
    @CsvSource({
        "cluster=any, 1, Kubernetes Leases of app=orders in shop",
        "seed-provider.kubernetes.label-selector=app=mail, 1, Kubernetes Leases of app=mail in shop",
        "seeds=elsewhere, 2, none",
        "arbiter.kubernetes.enabled=false, 1, none",
        "arbiter.kubernetes.scope=all, 2, Kubernetes Leases of all in shop",
        "arbiter.kubernetes.namespace=ops, 1, Kubernetes Leases of app=orders in ops",
        "arbiter.jdbc.enabled=true, 1, JDBC table grapevine_arbiter"
    })
    void podsThatAreTheOnlySeedsShareLeasesByDefault(String property, int seedSources, String expected) {
        assertArbiter(pod.withPropertyValues("grapevine." + property), seedSources, expected);
    }

    @Test
    void aDatabaseIsTheArbiterOnlyOnRequest() {
        ApplicationContextRunner seeded = application.withPropertyValues("grapevine.seed-provider.jdbc.table=mail");
        assertArbiter(seeded, 1, "none");
        assertArbiter(seeded.withPropertyValues("grapevine.arbiter.jdbc.enabled=true"), 1, "JDBC table mail_arbiter");
    }

    @Test
    @Tag("slow")
    void aBeanReplacesTheDefaultAndConflictsWithAProperty() {
        ApplicationContextRunner withBean =
                pod.withBean(Arbiter.class, () -> JdbcArbiter.of(new JdbcDataSource(), "own"));
        assertArbiter(withBean, 1, "JDBC table own");
        withBean.withPropertyValues("grapevine.arbiter.kubernetes.enabled=true")
                .run(context -> assertThatThrownBy(() -> new ArbiterFactory(context).create(1))
                        .hasMessageContaining("grapevine.arbiter: choose one"));
    }

    @Test
    void withoutASelectorTheScopeIsNotGuessed() {
        application
                .withPropertyValues("grapevine.arbiter.kubernetes.enabled=true")
                .run(context -> assertThatThrownBy(() -> new ArbiterFactory(context).create(1))
                        .hasMessageContaining("grapevine.arbiter.kubernetes.scope"));
    }

    @Test
    void theVariableOfTheManifestIsUnderstood() {
        var variables = new SystemEnvironmentPropertySource(
                "pod-systemEnvironment", Map.of("GRAPEVINE_SEEDPROVIDER_KUBERNETES_LABELSELECTOR", "app=tea"));
        application
                .withInitializer(
                        context -> context.getEnvironment().getPropertySources().addFirst(variables))
                .run(context -> assertThat(context.getBean(SeedProviderProperties.class)
                                .kubernetes()
                                .labelSelector())
                        .isEqualTo("app=tea"));
    }
}
