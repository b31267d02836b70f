package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Fallback;

/** Offers a rate limiter to Spring Cloud Gateway, which has its {@code RequestRateLimiter} filter only if it finds one. */
@AutoConfiguration(
        after = CoordinationAutoConfiguration.class,
        beforeName = "org.springframework.cloud.gateway.config.GatewayAutoConfiguration")
@ConditionalOnClass(name = "org.springframework.cloud.gateway.filter.ratelimit.RateLimiter")
@ConditionalOnBean(GroupStartup.class)
@ConditionalOnBooleanProperty(name = "spring.cloud.gateway.server.webflux.enabled", matchIfMissing = true)
class GatewayRateLimiterAutoConfiguration {
    /** Gateway injects a single limiter. During a migration, that is the old one. */
    @Bean
    @Fallback
    GatewayRateLimiter grapevineGatewayRateLimiter(Grapevine node, ApplicationContext context) {
        return new GatewayRateLimiter(node, context);
    }
}
