package dev.grapevine.spring;

import dev.grapevine.Arbiter;
import dev.grapevine.seeds.JdbcArbiter;
import dev.grapevine.seeds.JdbcSeeds;
import dev.grapevine.seeds.KubernetesArbiter;
import dev.grapevine.spring.ArbiterProperties.Jdbc;
import dev.grapevine.spring.ArbiterProperties.Kubernetes;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;

/** Chooses the node's arbiter: a bean, the one that the properties ask for, or Leases beside the pods that are its seeds. */
final class ArbiterFactory {
    private final ApplicationContext context;
    private final PropertyGroup group;
    private final SeedProviderProperties.@Nullable Kubernetes pods;

    ArbiterFactory(ApplicationContext context) {
        this.context = context;
        this.group = new PropertyGroup(ArbiterProperties.PREFIX, context);
        this.pods = context.getBean(SeedProviderProperties.class).kubernetes();
    }

    /** @param seedSources the number of the node's seeds and seed providers */
    Optional<Arbiter> create(int seedSources) {
        ArbiterProperties properties = context.getBean(ArbiterProperties.class);
        List<Arbiter> chosen = new ArrayList<>();
        context.getBeanProvider(Arbiter.class).ifAvailable(chosen::add);
        Jdbc jdbc = properties.jdbc();
        if (jdbc != null && !Boolean.FALSE.equals(jdbc.enabled())) {
            DataSource dataSource = group.dataSource(jdbc.dataSource());
            chosen.add(group.fromModule("jdbc", () -> jdbc(dataSource, jdbc)));
        }
        // With further seeds, the members may span namespaces or Kubernetes clusters, and each would get its own
        // Leases.
        boolean isDefault = pods != null && seedSources == 1 && chosen.isEmpty();
        Kubernetes leases = Objects.requireNonNullElse(properties.kubernetes(), new Kubernetes(isDefault, null, null));
        if (!Boolean.FALSE.equals(leases.enabled()))
            chosen.add(group.fromModule("kubernetes", () -> kubernetes(leases)));
        if (chosen.size() > 1) throw new InvalidPropertyException(ArbiterProperties.PREFIX, "choose one of " + chosen);
        return chosen.stream().findAny();
    }

    /** Returns whether the application asks for an arbiter, without creating it. Kubernetes seeds count as the only ones. */
    boolean isConfigured() {
        ArbiterProperties properties = context.getBean(ArbiterProperties.class);
        Jdbc jdbc = properties.jdbc();
        Kubernetes leases = properties.kubernetes();
        return context.getBeanNamesForType(Arbiter.class).length > 0
                || (jdbc != null && !Boolean.FALSE.equals(jdbc.enabled()))
                || (leases == null ? pods != null : !Boolean.FALSE.equals(leases.enabled()));
    }

    private Arbiter jdbc(DataSource dataSource, Jdbc properties) {
        // Clusters of one name that have their own tables of seeds must not meet in that of the arbiter.
        SeedProviderProperties.Jdbc seeds =
                context.getBean(SeedProviderProperties.class).jdbc();
        String fallback =
                seeds == null || seeds.table() == null || seeds.table().equals(JdbcSeeds.DEFAULT_TABLE)
                        ? JdbcArbiter.DEFAULT_TABLE
                        : seeds.table() + "_arbiter";
        String table = Objects.requireNonNullElse(properties.table(), fallback);
        return group.naming("jdbc.table", () -> JdbcArbiter.of(dataSource, table));
    }

    private Arbiter kubernetes(Kubernetes properties) {
        KubernetesArbiter.Builder builder =
                group.naming("kubernetes.scope", () -> KubernetesArbiter.builder(scope(properties)));
        if (pods != null) {
            if (pods.namespace() != null) builder.namespace(pods.namespace());
            if (pods.apiServer() != null) builder.apiServer(pods.apiServer());
            if (pods.tokenFile() != null) builder.tokenFile(pods.tokenFile());
            if (pods.caFile() != null) builder.caFile(pods.caFile());
        }
        group.set("kubernetes.namespace", properties.namespace(), builder::namespace);
        return builder.build();
    }

    // Not the application's name: the applications of one cluster may share a ring, and must then share its record.
    private String scope(Kubernetes properties) {
        if (properties.scope() != null) return properties.scope();
        if (pods != null && pods.labelSelector() != null) return pods.labelSelector();
        throw new IllegalArgumentException("must be set, to the same text on all members, such as app=orders");
    }
}
