package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.micrometer.GrapevineMetrics;
import dev.grapevine.runtime.HostName;
import java.util.Objects;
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

/** Starts a node with the application and closes it on shutdown. */
@AutoConfiguration
@ConditionalOnBooleanProperty(name = "grapevine.enabled", matchIfMissing = true)
@EnableConfigurationProperties(GrapevineProperties.class)
class GrapevineAutoConfiguration {
    private static final String IN_TEST = "org.springframework.boot.test.context.SpringBootTestContextBootstrapper";

    @Bean
    @ConditionalOnMissingBean
    Grapevine grapevine(
            GrapevineProperties properties, Environment environment, ObjectProvider<GrapevineCustomizer> customizers) {
        boolean isolated = environment.getProperty(IN_TEST, Boolean.class, false) && !properties.joinInTests();
        Grapevine.Builder builder = Grapevine.builder(name(properties, environment))
                .cluster(Objects.requireNonNullElse(
                        properties.cluster(), environment.getProperty("spring.application.name", "default")))
                .profile(properties.profile())
                .transport(properties.transport())
                .maxPacketBytes(properties.maxPacketBytes())
                .encryptionMode(properties.encryptionMode())
                .tags(properties.tags());
        if (!isolated) {
            builder.bind(properties.bind()).seeds(properties.seeds().toArray(String[]::new));
            if (properties.advertise() != null) builder.advertise(properties.advertise());
        }
        if (properties.encryptionKey() != null) builder.encryptionKey(properties.encryptionKey());
        if (properties.allowPlaintext()) builder.allowPlaintext();
        if (properties.dataDirectory() != null) builder.dataDirectory(properties.dataDirectory());
        if (properties.reapFailedAfter() != null) builder.reapFailedAfter(properties.reapFailedAfter());
        if (properties.coldStartTimeout() != null) builder.coldStartTimeout(properties.coldStartTimeout());
        if (properties.drainTimeout() != null) builder.drainTimeout(properties.drainTimeout());
        customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
        return builder.start();
    }

    @Bean
    NodeLifecycle grapevineLifecycle(Grapevine node) {
        return new NodeLifecycle(node);
    }

    @Bean
    InitialSyncRunner grapevineInitialSync(Grapevine node, GrapevineProperties properties) {
        return new InitialSyncRunner(node, properties.initialSyncTimeout());
    }

    @Bean
    ServiceRegistrar grapevineServiceRegistrar(
            Grapevine node, GrapevineProperties properties, Environment environment) {
        return new ServiceRegistrar(node, properties.service(), environment);
    }

    private static String name(GrapevineProperties properties, Environment environment) {
        if (properties.name() != null) return properties.name();
        String name = environment.getProperty("spring.application.name", "application") + "-"
                + HostName.find().orElse("host");
        return properties.dataDirectory() != null
                ? name // a data directory needs a stable name
                : name + "-" + UUID.randomUUID().toString().substring(0, 8);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.health.contributor.HealthIndicator")
    static class Health {
        @Bean
        @ConditionalOnEnabledHealthIndicator("grapevine")
        GrapevineHealthIndicator grapevineHealthIndicator(Grapevine node) {
            return new GrapevineHealthIndicator(node);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.actuate.endpoint.annotation.Endpoint")
    static class Actuator {
        @Bean
        @ConditionalOnAvailableEndpoint
        GrapevineEndpoint grapevineEndpoint(Grapevine node) {
            return new GrapevineEndpoint(node);
        }
    }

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
