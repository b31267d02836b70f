package dev.grapevine.spring.test;

import dev.grapevine.testkit.SimulatedProcess;
import java.time.Clock;
import java.time.ZoneOffset;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.util.ClassUtils;

/** Replaces the beans of one instance that would reach outside the simulation: clocks, thread pools and data sources. */
final class StandIns {
    private static final String DDL_AUTO = "spring.jpa.hibernate.ddl-auto";

    private final Site site;
    private final SimulatedProcess process;
    private final BooleanSupplier hasStarted;
    private final Clock clock;

    StandIns(Site site, SimulatedProcess process, BooleanSupplier hasStarted) {
        this.site = site;
        this.process = process;
        this.hasStarted = hasStarted;
        this.clock = new HostClock(site.cluster.simulation(), process.host(), ZoneOffset.UTC);
    }

    void install(ConfigurableApplicationContext context) {
        ConfigurableListableBeanFactory beans = context.getBeanFactory();
        BeanDefinitionRegistry registry = (BeanDefinitionRegistry) beans;
        ConfigurableEnvironment environment = context.getEnvironment();
        // Added like this, they come before the application's post-processors, which may wrap a bean in a proxy.
        VirtualPools pools = new VirtualPools(site.cluster, process, clock);
        beans.addBeanPostProcessor(pools);
        beans.addBeanPostProcessor(new SchemaInitialization(site.database));
        beans.addBeanPostProcessor(new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object bean, String name) {
                return bean instanceof Clock own ? clock.withZone(own.getZone()) : bean;
            }
        });
        if (ClassUtils.isPresent("com.github.benmanes.caffeine.cache.Caffeine", context.getClassLoader())
                && ClassUtils.isPresent(
                        "org.springframework.cache.caffeine.CaffeineCacheManager", context.getClassLoader()))
            beans.addBeanPostProcessor(new CaffeineTime(site.cluster));
        // As a bean, it comes after the post-processor that makes the proxies for @Async.
        registry.registerBeanDefinition("grapevineCaughtErrors", definition(CaughtErrors.class, CaughtErrors::new));
        for (Class<?> type : site.sharedTypes()) {
            RootBeanDefinition shared = definition(type, () -> site.shared(type));
            shared.setPrimary(true);
            registry.registerBeanDefinition("shared " + type.getName(), shared);
        }
        // Hibernate would drop the tables of an embedded database whenever an instance starts or stops.
        if (environment.getProperty(DDL_AUTO, "create-drop").startsWith("create"))
            environment
                    .getPropertySources()
                    .addFirst(new MapPropertySource("sharedDatabase", Map.of(DDL_AUTO, "update")));
        context.addBeanFactoryPostProcessor(unused -> replaceDefinitions(beans, registry, environment));
        // Registered last, so that it sees the scheduler that a configurer of the application has set.
        context.addBeanFactoryPostProcessor(unused ->
                registry.registerBeanDefinition("grapevineScheduling", definition(SchedulingConfigurer.class, () ->
                        (SchedulingConfigurer) pools::configure)));
    }

    /** Runs when all configuration classes have been read. */
    private void replaceDefinitions(
            ConfigurableListableBeanFactory beans,
            BeanDefinitionRegistry registry,
            ConfigurableEnvironment environment) {
        if (beans.getBeanNamesForType(Clock.class, true, false).length == 0)
            registry.registerBeanDefinition("clock", definition(Clock.class, () -> clock));
        if (ClassUtils.isPresent("org.springframework.session.SessionIdGenerator", beans.getBeanClassLoader()))
            SeededSessionIds.register(beans, site.cluster.random());
        for (String name : beans.getBeanNamesForType(DataSource.class, true, false)) {
            site.database.open(environment);
            BeanDefinition original = beans.getBeanDefinition(name);
            RootBeanDefinition replacement =
                    definition(DataSource.class, () -> site.database.forInstance(process, hasStarted));
            replacement.setPrimary(original.isPrimary());
            registry.removeBeanDefinition(name);
            registry.registerBeanDefinition(name, replacement);
        }
    }

    private static RootBeanDefinition definition(Class<?> type, Supplier<?> supplier) {
        RootBeanDefinition definition = new RootBeanDefinition(type);
        definition.setInstanceSupplier(supplier);
        return definition;
    }
}
