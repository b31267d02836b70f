package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.micrometer.GrapevineMetrics;
import dev.grapevine.settings.SettingTable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/** Starts a node with the application and closes it on shutdown. */
@AutoConfiguration
@ConditionalOnBooleanProperty(name = "grapevine.enabled", matchIfMissing = true)
@EnableConfigurationProperties({
    ArbiterProperties.class,
    BackingStoreProperties.class,
    GrapevineProperties.class,
    RegistrationProperties.class,
    SeedProviderProperties.class,
    TlsProperties.class
})
class GrapevineAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean
    Grapevine grapevine(GrapevineProperties properties, TestIsolation test, ApplicationContext context) {
        UnknownPropertyCheck.warn(context.getEnvironment());
        return new NodeFactory(properties, context).start(test);
    }

    @Bean
    static PemBundleStoreType grapevinePemBundleStoreType() {
        return new PemBundleStoreType();
    }

    @Bean
    TestIsolation grapevineTestIsolation() {
        return new TestIsolation();
    }

    @Bean
    NodeLifecycle grapevineLifecycle(
            Grapevine node, GrapevineProperties properties, ConfigurableApplicationContext context) {
        return new NodeLifecycle(node, context, TestIsolation.applies(properties, context.getEnvironment()));
    }

    @Bean
    RunningWork grapevineRunningWork(Grapevine node, ConfigurableApplicationContext context) {
        return new RunningWork(node, context);
    }

    @Bean
    static AsyncTasks grapevineAsyncTasks() {
        return new AsyncTasks();
    }

    @Bean
    AvailabilityReporter grapevineAvailability(Grapevine node, ApplicationContext context) {
        return new AvailabilityReporter(node, context);
    }

    @Bean
    ListenerSubscriber grapevineListeners(
            Grapevine node, ConfigurableListableBeanFactory beans, Environment environment) {
        return new ListenerSubscriber(node, beans, environment);
    }

    @Bean
    InitialSyncRunner grapevineInitialSync(Grapevine node, GrapevineProperties properties) {
        return new InitialSyncRunner(node, properties.initialSyncTimeout());
    }

    @Bean
    ServiceRegistrar grapevineServiceRegistrar(
            Grapevine node,
            GrapevineProperties properties,
            RegistrationProperties registration,
            ApplicationContext context) {
        // Listeners are called in the order of their creation, and the health check reads what this one has heard.
        context.getBeanProvider(ApplicationAvailability.class).getIfAvailable();
        ServiceRegistrar registrar = new ServiceRegistrar(
                node,
                new LocalService(properties.service(), registration, context.getEnvironment()),
                registration,
                new ActuatorHealth(node, context, registration.healthCheckTimeout()));
        boolean hasDirectory = new NodeProperties(context.getEnvironment())
                .find(SettingTable.DATA_DIRECTORY)
                .isPresent();
        registrar.removeRestored(service -> hasDirectory || StatusCheck.isAutomatic(service));
        return registrar;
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
    @ConditionalOnClass(name = Boot3HealthIndicator.INTERFACE)
    @ConditionalOnExpression("${management.health.grapevine.enabled:${management.health.defaults.enabled:true}}")
    static class Boot3Health {
        @Bean
        Boot3HealthIndicator grapevineHealthIndicator(ObjectProvider<Grapevine> node) {
            return new Boot3HealthIndicator(node);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.actuate.endpoint.annotation.Endpoint")
    static class Actuator {
        @Bean
        @ConditionalOnAvailableEndpoint
        GrapevineEndpoint grapevineEndpoint(Grapevine node, Environment environment) {
            return new GrapevineEndpoint(
                    node, environment.getProperty(GrapevineEndpoint.SHOW_ENTRIES, Boolean.class, false));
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
