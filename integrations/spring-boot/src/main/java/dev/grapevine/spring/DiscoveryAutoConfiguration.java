package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.settings.SettingTable;
import java.util.Map;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.cloud.client.ConditionalOnReactiveDiscoveryEnabled;
import org.springframework.cloud.loadbalancer.config.LoadBalancerZoneConfig;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Fallback;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.util.function.SingletonSupplier;

/** Makes the cluster Spring Cloud's service registry, if Spring Cloud is on the class path. */
@AutoConfiguration(
        after = GrapevineAutoConfiguration.class,
        beforeName = {
            "org.springframework.cloud.client.CommonsClientAutoConfiguration",
            "org.springframework.cloud.client.ReactiveCommonsClientAutoConfiguration",
            "org.springframework.cloud.client.serviceregistry.ServiceRegistryAutoConfiguration",
            "org.springframework.cloud.loadbalancer.config.LoadBalancerAutoConfiguration"
        })
@ConditionalOnClass(name = "org.springframework.cloud.client.discovery.DiscoveryClient")
@ConditionalOnBean(ServiceRegistrar.class)
@ConditionalOnBooleanProperty(
        name = {"spring.cloud.discovery.enabled", "grapevine.discovery.enabled"},
        matchIfMissing = true)
class DiscoveryAutoConfiguration {
    /** Runs before the node starts. A different default here would split a running cluster when Spring Cloud is added. */
    @Bean
    GrapevineCustomizer grapevineClusterNameCheck(GrapevineProperties properties, Environment environment) {
        return builder -> {
            if (new NodeProperties(environment).find(SettingTable.CLUSTER).isEmpty()
                    && !TestIsolation.applies(properties, environment))
                throw new InvalidPropertyException(
                        "grapevine.cluster",
                        "set it to the same name in all services that should find each other; by default each application"
                                + " is a cluster of its own. If Spring Cloud should not use Grapevine, set"
                                + " grapevine.discovery.enabled=false");
        };
    }

    @Bean
    ServiceCatalog grapevineServiceCatalog(Grapevine node, ServiceRegistrar registrar, Environment environment) {
        String zone = environment.getProperty("spring.cloud.loadbalancer.zone");
        if (zone == null) zone = registrar.local().metadata().get(LocalService.ZONE);
        if (zone == null)
            zone = node.member(node.name()).orElseThrow().tags().asMap().get(LocalService.ZONE);
        return new ServiceCatalog(node, zone);
    }

    @Bean
    @ConditionalOnBooleanProperty(name = "spring.cloud.discovery.blocking.enabled", matchIfMissing = true)
    GrapevineDiscoveryClient grapevineDiscoveryClient(ServiceCatalog catalog) {
        return new GrapevineDiscoveryClient(catalog);
    }

    // Spring Cloud injects a single bean of each of the next three types. During a migration, that is the old
    // registry's.

    @Bean
    @Fallback
    GrapevineServiceRegistry grapevineServiceRegistry(Grapevine node, ServiceRegistrar registrar) {
        return new GrapevineServiceRegistry(node, registrar);
    }

    @Bean
    @Fallback
    LocalRegistration grapevineRegistration(Grapevine node, ServiceRegistrar registrar) {
        return new LocalRegistration(node, registrar.local());
    }

    @Bean
    @Fallback
    DiscoveryEvents grapevineDiscoveryEvents(
            Grapevine node,
            ServiceCatalog catalog,
            ServiceRegistrar registrar,
            LocalRegistration own,
            ApplicationEventPublisher publisher) {
        return new DiscoveryEvents(node, catalog, registrar, own, publisher);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnReactiveDiscoveryEnabled
    static class Reactive {
        @Bean
        GrapevineReactiveDiscoveryClient grapevineReactiveDiscoveryClient(ServiceCatalog catalog) {
            return new GrapevineReactiveDiscoveryClient(catalog);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.cloud.loadbalancer.config.LoadBalancerZoneConfig")
    static class LoadBalancer {
        @Bean
        static LoadBalancerCacheBypass grapevineLoadBalancerCacheBypass(ObjectProvider<ServiceCatalog> catalog) {
            return new LoadBalancerCacheBypass(SingletonSupplier.of(() -> catalog.getObject()));
        }

        /** Has the lowest precedence, and no effect on an application without a zone. */
        @Bean
        static BeanFactoryPostProcessor grapevineZonePreference(ConfigurableEnvironment environment) {
            return beans -> environment
                    .getPropertySources()
                    .addLast(new MapPropertySource(
                            "grapevineDefaults",
                            Map.of("spring.cloud.loadbalancer.configurations", "zone-preference")));
        }

        @Bean
        @ConditionalOnMissingBean
        LoadBalancerZoneConfig grapevineZoneConfig(ServiceCatalog catalog) {
            return new LoadBalancerZoneConfig(catalog.zone());
        }
    }
}
