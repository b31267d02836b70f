package dev.grapevine.spring;

import java.util.Set;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The {@code grapevine.cache.*} configuration properties.
 *
 * @param enabled whether evictions and updates of Caffeine caches reach all nodes
 * @param local names of the caches whose evictions stay on this node
 */
@ConfigurationProperties("grapevine.cache")
record GrapevineCacheProperties(
        @DefaultValue("true") boolean enabled, @DefaultValue Set<String> local) {}
