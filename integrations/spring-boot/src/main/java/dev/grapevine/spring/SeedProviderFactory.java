package dev.grapevine.spring;

import dev.grapevine.SeedProvider;
import dev.grapevine.seeds.DnsSrvSeeds;
import dev.grapevine.seeds.JdbcSeeds;
import dev.grapevine.seeds.KubernetesSeeds;
import dev.grapevine.spring.SeedProviderProperties.DnsSrv;
import dev.grapevine.spring.SeedProviderProperties.Jdbc;
import dev.grapevine.spring.SeedProviderProperties.Kubernetes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeansException;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;

/** Creates the seed providers that the properties ask for. Only then does it load the optional module. */
final class SeedProviderFactory {
    // Flyway refuses a schema that has a table before its first migration, and a migration may create ours.
    private static final List<String> SCHEMA_INITIALIZERS =
            List.of("flywayInitializer", "liquibase", "dataSourceScriptDatabaseInitializer");

    private final ApplicationContext context;

    SeedProviderFactory(ApplicationContext context) {
        this.context = context;
    }

    List<SeedProvider> create() {
        SeedProviderProperties properties = context.getBean(SeedProviderProperties.class);
        List<SeedProvider> providers = new ArrayList<>();
        DnsSrv dns = properties.dnsSrv();
        if (dns != null) providers.add(fromModule("dns-srv", () -> dnsSrv(dns)));
        Kubernetes kubernetes = properties.kubernetes();
        if (kubernetes != null) providers.add(fromModule("kubernetes", () -> kubernetes(kubernetes)));
        Jdbc jdbc = properties.jdbc();
        if (jdbc != null && !Boolean.FALSE.equals(jdbc.enabled())) {
            providers.add(fromModule("jdbc", () -> jdbc(jdbc)));
            for (String initializer : SCHEMA_INITIALIZERS)
                if (context.containsBean(initializer)) context.getBean(initializer);
        }
        Duration interval = properties.pollInterval();
        if (interval != null)
            providers.replaceAll(provider -> naming("poll-interval", () -> provider.withPollInterval(interval)));
        return providers;
    }

    private SeedProvider fromModule(String group, Supplier<SeedProvider> provider) {
        if (!ClassUtils.isPresent("dev.grapevine.seeds.JdbcSeeds", context.getClassLoader()))
            throw invalid(group, new IllegalArgumentException("needs the dependency dev.grapevine:grapevine-seeds"));
        return naming(group, provider);
    }

    private static SeedProvider dnsSrv(DnsSrv properties) {
        DnsSrvSeeds seeds = naming("dns-srv.name", () -> DnsSrvSeeds.of(required(properties.name())));
        String server = properties.nameServer();
        return server == null ? seeds : naming("dns-srv.name-server", () -> seeds.withNameServer(server));
    }

    private static SeedProvider kubernetes(Kubernetes properties) {
        KubernetesSeeds.Builder builder = naming(
                "kubernetes.label-selector", () -> KubernetesSeeds.builder(required(properties.labelSelector())));
        set("kubernetes.field-selector", properties.fieldSelector(), builder::fieldSelector);
        set("kubernetes.namespace", properties.namespace(), builder::namespace);
        set("kubernetes.port", properties.port(), builder::port);
        set("kubernetes.api-server", properties.apiServer(), builder::apiServer);
        set("kubernetes.token-file", properties.tokenFile(), builder::tokenFile);
        set("kubernetes.ca-file", properties.caFile(), builder::caFile);
        if (properties.hostNetwork()) builder.hostNetwork();
        return builder.build();
    }

    private SeedProvider jdbc(Jdbc properties) {
        String bean = properties.dataSource();
        DataSource dataSource = naming(
                "jdbc.data-source",
                () -> bean == null ? context.getBean(DataSource.class) : context.getBean(bean, DataSource.class));
        return naming(
                "jdbc.table",
                () -> JdbcSeeds.of(
                        dataSource, Objects.requireNonNullElse(properties.table(), JdbcSeeds.DEFAULT_TABLE)));
    }

    private static String required(@Nullable String value) {
        if (value == null) throw new IllegalArgumentException("must be set");
        return value;
    }

    private static <T> void set(String property, @Nullable T value, Consumer<T> setter) {
        try {
            if (value != null) setter.accept(value);
        } catch (IllegalArgumentException e) {
            throw invalid(property, e);
        }
    }

    private static <T> T naming(String property, Supplier<T> step) {
        try {
            return step.get();
        } catch (InvalidPropertyException named) {
            throw named;
        } catch (IllegalArgumentException | BeansException e) {
            throw invalid(property, e);
        }
    }

    private static InvalidPropertyException invalid(String property, RuntimeException cause) {
        return new InvalidPropertyException(SeedProviderProperties.PREFIX + "." + property, cause);
    }
}
