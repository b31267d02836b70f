package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;

/** Makes {@code @CacheEvict} and {@code @CachePut} on Caffeine caches reach all members. */
@AutoConfiguration(after = GrapevineAutoConfiguration.class)
@ConditionalOnClass(
        name = {"com.github.benmanes.caffeine.cache.Caffeine", "org.springframework.cache.caffeine.CaffeineCacheManager"
        })
@ConditionalOnBean(Grapevine.class)
@ConditionalOnBooleanProperty(name = "grapevine.cache.enabled", matchIfMissing = true)
@EnableConfigurationProperties(GrapevineCacheProperties.class)
class ClusterCacheAutoConfiguration {
    @Bean
    static ClusterCachePostProcessor grapevineCachePostProcessor(BeanFactory beans) {
        return new ClusterCachePostProcessor(beans);
    }
}
