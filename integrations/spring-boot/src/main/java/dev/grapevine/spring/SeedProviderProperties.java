package dev.grapevine.spring;

import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * The seed providers of the module {@code grapevine-seeds}. Each is used if one of its properties is set.
 *
 * @param pollInterval the pause between polls in a small cluster; defaults to 10 seconds, and to 5 for JDBC
 * @param dnsSrv finds seeds in DNS SRV records
 * @param kubernetes finds seeds through the Kubernetes API
 * @param jdbc finds seeds in a table of the application's database
 */
@ConfigurationProperties(SeedProviderProperties.PREFIX)
public record SeedProviderProperties(
        @Nullable Duration pollInterval,
        @Nullable DnsSrv dnsSrv,
        @Nullable Kubernetes kubernetes,
        @Nullable Jdbc jdbc) {
    static final String PREFIX = "grapevine.seed-provider";

    /**
     * DNS SRV records.
     *
     * @param name the name of the SRV records, such as _gossip._tcp.orders.example.org
     * @param nameServer the name server to ask, as IP or IP:PORT; defaults to the system's
     */
    public record DnsSrv(@Nullable String name, @Nullable String nameServer) {}

    /**
     * The pods that match a selector.
     *
     * @param labelSelector selects the pods, such as app=orders
     * @param fieldSelector narrows the pods further
     * @param namespace the pods' namespace; defaults to this pod's
     * @param port the pods' gossip port; defaults to this node's
     * @param hostNetwork whether to use the addresses of the pods' hosts
     * @param apiServer the API server's URL, for an application outside the cluster
     * @param tokenFile the file with the bearer token; defaults to the service account's
     * @param caFile the PEM file with the API server's certificate authorities; defaults to the service account's
     */
    public record Kubernetes(
            @Nullable String labelSelector,
            @Nullable String fieldSelector,
            @Nullable String namespace,
            @Nullable Integer port,
            boolean hostNetwork,
            @Nullable String apiServer,
            @Nullable Path tokenFile,
            @Nullable Path caFile) {}

    /**
     * A database table.
     *
     * @param enabled whether to find seeds in the database; defaults to true if another of these properties is set
     * @param table the table, which is created if it is missing; defaults to grapevine_seeds
     * @param dataSource the name of the DataSource bean that leads to the database; defaults to the primary one
     */
    public record Jdbc(
            @Nullable Boolean enabled,
            @Nullable String table,
            @Nullable String dataSource) {}
}
