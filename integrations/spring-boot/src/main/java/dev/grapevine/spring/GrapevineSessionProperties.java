package dev.grapevine.spring;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The {@code grapevine.session.*} configuration properties.
 *
 * @param enabled whether Spring Session keeps its sessions in the cluster, if it has no other store
 * @param namespace applications with the same one share their sessions; by default the application's name
 * @param allowedClasses the classes of your own that attributes may contain, such as com.shop.Cart, com.shop.* for a package, or
 *     com.shop.** with its subpackages
 */
@ConfigurationProperties("grapevine.session")
record GrapevineSessionProperties(
        @DefaultValue("true") boolean enabled,
        @Nullable String namespace,
        @DefaultValue List<String> allowedClasses) {}
