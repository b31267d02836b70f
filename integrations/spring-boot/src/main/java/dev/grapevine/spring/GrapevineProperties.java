package dev.grapevine.spring;

import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * The starter's own {@code grapevine.*} properties. Besides these, each setting of {@link dev.grapevine.Grapevine.Builder}
 * is a property of the same name, such as {@code grapevine.probe-interval}.
 *
 * @param enabled whether to start a node
 * @param name node name, unique in the cluster. Defaults to the application name, the pod or host name and, without a
 *     data directory, a suffix that stays the same as long as address and port do
 * @param service service name under which the application is registered while it is ready. Defaults to the application
 *     name; empty disables registration
 * @param initialSyncTimeout how long readiness waits for the initial sync before it logs what is missing; it then
 *     keeps waiting
 * @param executor name of the Executor bean that runs listeners; defaults to worker threads
 * @param quotas memory that a replicated map, set or counter may take, by its name; by default up to 80 % of the free space
 * @param joinInTests whether the node uses its addresses, seeds, arbiter, backing store, keys and directories in Spring Boot tests too
 */
@ConfigurationProperties("grapevine")
public record GrapevineProperties(
        @DefaultValue("true") boolean enabled,
        @Nullable String name,
        @Nullable String service,
        @DefaultValue("30s") Duration initialSyncTimeout,
        @Nullable String executor,
        @DefaultValue Map<String, DataSize> quotas,
        boolean joinInTests) {}
