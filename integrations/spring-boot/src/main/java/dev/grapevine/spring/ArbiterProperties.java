package dev.grapevine.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * The arbiter of exclusive rings, from the module {@code grapevine-seeds}.
 *
 * @param kubernetes keeps the records in Kubernetes Leases
 * @param jdbc keeps the records in a table of the application's database
 */
@ConfigurationProperties(ArbiterProperties.PREFIX)
record ArbiterProperties(
        @Nullable Kubernetes kubernetes, @Nullable Jdbc jdbc) {
    static final String PREFIX = "grapevine.arbiter";

    /**
     * Leases, on the API server of the Kubernetes seed provider or else of this pod.
     *
     * @param enabled whether Leases are the arbiter; defaults to true if another of these properties is set, or if all
     *     seeds come from the Kubernetes seed provider and there is no other arbiter
     * @param scope sets this cluster apart from others of its name in the namespace; must be the same on all nodes and
     *     never change. Defaults to the seed provider's label selector
     * @param namespace the Leases' namespace; defaults to the seed provider's, or else this pod's
     */
    record Kubernetes(
            @Nullable Boolean enabled,
            @Nullable String scope,
            @Nullable String namespace) {}

    /**
     * A database table.
     *
     * @param enabled whether the database is the arbiter; defaults to true if another of these properties is set
     * @param table the table, which is created if it is missing; defaults to grapevine_arbiter, or to TABLE_arbiter if
     *     the seed provider has a custom table
     * @param dataSource the name of the DataSource bean that leads to the database; defaults to the primary one
     */
    record Jdbc(
            @Nullable Boolean enabled,
            @Nullable String table,
            @Nullable String dataSource) {}
}
