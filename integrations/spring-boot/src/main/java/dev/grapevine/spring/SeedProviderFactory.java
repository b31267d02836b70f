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
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;

/** Creates the seed providers that the properties ask for. Only then does it load the optional module. */
final class SeedProviderFactory {
    private final SeedProviderProperties properties;
    private final PropertyGroup group;

    SeedProviderFactory(ApplicationContext context) {
        this.properties = context.getBean(SeedProviderProperties.class);
        this.group = new PropertyGroup(SeedProviderProperties.PREFIX, context);
    }

    List<SeedProvider> create() {

        List<SeedProvider> providers = new ArrayList<>();
        DnsSrv dns = properties.dnsSrv();
        if (dns != null) providers.add(group.fromModule("dns-srv", () -> dnsSrv(dns)));
        Kubernetes kubernetes = properties.kubernetes();
        if (kubernetes != null) providers.add(group.fromModule("kubernetes", () -> kubernetes(kubernetes)));
        Jdbc jdbc = properties.jdbc();
        if (jdbc != null && !Boolean.FALSE.equals(jdbc.enabled())) {
            DataSource dataSource = group.dataSource(jdbc.dataSource());
            providers.add(group.fromModule("jdbc", () -> jdbc(dataSource, jdbc)));
        }
        Duration interval = properties.pollInterval();
        if (interval != null)
            providers.replaceAll(provider -> group.naming("poll-interval", () -> provider.withPollInterval(interval)));
        return providers;
    }

    private SeedProvider dnsSrv(DnsSrv properties) {
        DnsSrvSeeds seeds = group.naming("dns-srv.name", () -> DnsSrvSeeds.of(required(properties.name())));
        String server = properties.nameServer();
        return server == null ? seeds : group.naming("dns-srv.name-server", () -> seeds.withNameServer(server));
    }

    private SeedProvider kubernetes(Kubernetes properties) {
        KubernetesSeeds.Builder builder = group.naming(
                "kubernetes.label-selector", () -> KubernetesSeeds.builder(required(properties.labelSelector())));
        group.set("kubernetes.field-selector", properties.fieldSelector(), builder::fieldSelector);
        group.set("kubernetes.namespace", properties.namespace(), builder::namespace);
        group.set("kubernetes.port", properties.port(), builder::port);
        group.set("kubernetes.api-server", properties.apiServer(), builder::apiServer);
        group.set("kubernetes.token-file", properties.tokenFile(), builder::tokenFile);
        group.set("kubernetes.ca-file", properties.caFile(), builder::caFile);
        if (properties.hostNetwork()) builder.hostNetwork();
        return builder.build();
    }

    private SeedProvider jdbc(DataSource dataSource, Jdbc properties) {
        return group.naming(
                "jdbc.table",
                () -> JdbcSeeds.of(
                        dataSource, Objects.requireNonNullElse(properties.table(), JdbcSeeds.DEFAULT_TABLE)));
    }

    private static String required(@Nullable String value) {
        if (value == null) throw new IllegalArgumentException("must be set");
        return value;
    }
}
