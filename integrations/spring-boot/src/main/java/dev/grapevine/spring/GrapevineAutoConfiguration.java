package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.micrometer.GrapevineMetrics;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.UUID;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/** Starts a node with the application, and closes it at the end. */
@AutoConfiguration
@ConditionalOnBooleanProperty(name = "grapevine.enabled", matchIfMissing = true)
@EnableConfigurationProperties(GrapevineProperties.class)
class GrapevineAutoConfiguration {
    private static final String IN_TEST = "org.springframework.boot.test.context.SpringBootTestContextBootstrapper";

    /** The node. */
    @Bean
    @ConditionalOnMissingBean
    Grapevine grapevine(
            GrapevineProperties settings, Environment environment, ObjectProvider<GrapevineCustomizer> customizers) {
        boolean alone = environment.getProperty(IN_TEST, Boolean.class, false) && !settings.joinInTests();
        Grapevine.Builder builder = Grapevine.builder(name(settings, environment))
                .cluster(settings.cluster())
                .profile(settings.profile())
                .tags(settings.tags());
        if (!alone) {
            builder.bind(settings.bind()).seeds(settings.seeds().toArray(String[]::new));
            if (settings.advertise() != null) builder.advertise(settings.advertise());
        }
        if (settings.key() != null) builder.encryptionKey(settings.key());
        if (settings.inClearOnTheNetwork()) builder.allowPlaintext();
        if (settings.directory() != null) builder.dataDirectory(settings.directory());
        if (settings.forgetFailedAfter() != null) builder.reapFailedAfter(settings.forgetFailedAfter());
        customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
        return builder.start();
    }

    /** Closes the node after the web server, and before the beans that serve its calls. */
    @Bean
    NodeLifecycle grapevineLifecycle(Grapevine node) {
        return new NodeLifecycle(node);
    }

    /** Keeps the application unready until the node has caught up with the others. */
    @Bean
    CatchUp grapevineCatchUp(Grapevine node, GrapevineProperties settings) {
        return new CatchUp(node, settings.catchUpTimeout());
    }

    /** Offers the application to the cluster as a service while it is ready. */
    @Bean
    OwnService grapevineOwnService(Grapevine node, GrapevineProperties settings, Environment environment) {
        return new OwnService(node, settings.service(), environment);
    }

    private static String name(GrapevineProperties settings, Environment environment) {
        if (settings.name() != null) return settings.name();
        String name = environment.getProperty("spring.application.name", "application") + "-" + host();
        return settings.directory() != null
                ? name // the directory belongs to one node
                : name + "-" + UUID.randomUUID().toString().substring(0, 8);
    }

    private static String host() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException nameless) {
            return "host";
        }
    }

    /** With Spring Boot's health checks. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.health.contributor.HealthIndicator")
    static class Health {
        @Bean
        @ConditionalOnEnabledHealthIndicator("grapevine")
        NodeHealth grapevineHealthIndicator(Grapevine node) {
            return new NodeHealth(node);
        }
    }

    /** With Spring Boot's actuator. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.actuate.endpoint.annotation.Endpoint")
    static class Actuator {
        @Bean
        @ConditionalOnAvailableEndpoint
        GrapevineEndpoint grapevineEndpoint(Grapevine node) {
            return new GrapevineEndpoint(node);
        }
    }

    /** With Micrometer. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "io.micrometer.core.instrument.binder.MeterBinder")
    static class Metrics {
        @Bean
        @ConditionalOnMissingBean
        GrapevineMetrics grapevineMetrics(Grapevine node) {
            return new GrapevineMetrics(node);
        }
    }
}
