package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.caffeine.ClusterCache;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cache.CacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/** Makes {@code @CacheEvict} and {@code @CachePut} on Caffeine caches reach all members. */
@AutoConfiguration(after = GrapevineAutoConfiguration.class)
@ConditionalOnBean(Grapevine.class)
@ConditionalOnBooleanProperty(name = "grapevine.cache.enabled", matchIfMissing = true)
@EnableConfigurationProperties(GrapevineCacheProperties.class)
class ClusterCacheAutoConfiguration {
    @Bean
    LocalCacheWarning grapevineLocalCacheWarning(
            ObjectProvider<CacheManager> managers, GrapevineCacheProperties properties) {
        return new LocalCacheWarning(managers, properties);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(
            name = {
                "com.github.benmanes.caffeine.cache.Caffeine",
                "org.springframework.cache.caffeine.CaffeineCacheManager"
            })
    @ConditionalOnBean(Grapevine.class)
    static class WithCaffeine {
        @Bean
        static ClusterCachePostProcessor grapevineCachePostProcessor(BeanFactory beans) {
            return new ClusterCachePostProcessor(beans);
        }

        @Configuration(proxyBeanMethods = false)
        @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
        @ConditionalOnClass(name = "org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor")
        @ConditionalOnProperty(name = "spring.jpa.open-in-view", havingValue = "true", matchIfMissing = true)
        static class WithOpenInView {
            @Bean
            RequestSnapshot grapevineCacheRequestSnapshot(ClusterCachePostProcessor processor) {
                return new RequestSnapshot(processor.caches());
            }
        }

        /** Spring creates a cache on its first use. Declared ones are connected now, so that their first transaction can fill them. */
        @Bean
        SmartInitializingSingleton grapevineCacheAnnouncement(
                Grapevine node, ObjectProvider<CacheManager> managers, Environment environment) {
            return () -> {
                if (managers.stream().findAny().isPresent())
                    ClusterCache.announceApplication(node, environment.getProperty("spring.application.name", ""));
                managers.stream().forEach(manager -> manager.getCacheNames().forEach(manager::getCache));
            };
        }
    }
}
