package dev.grapevine.spring;

import org.springframework.aop.config.AopConfigUtils;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.context.annotation.Role;
import org.springframework.core.type.AnnotationMetadata;

/** {@link GrapevineLock} and {@link GrapevineRateLimit}. The methods are static, because Spring creates advisors before other beans. */
@Configuration(proxyBeanMethods = false)
@Import(MethodAdvisorConfiguration.Proxies.class)
class MethodAdvisorConfiguration {
    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static MethodAdvisor<GrapevineLock> grapevineLockAdvisor(ConfigurableApplicationContext context) {
        HeldLocks held = new HeldLocks();
        return new MethodAdvisor<>(
                GrapevineLock.class,
                1,
                context.getBeanFactory(),
                (method, type, lock) -> new LockedMethod(method, type, lock, held, context));
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static MethodAdvisor<GrapevineRateLimit> grapevineRateLimitAdvisor(ConfigurableApplicationContext context) {
        return new MethodAdvisor<>(
                GrapevineRateLimit.class,
                2,
                context.getBeanFactory(),
                (method, type, limit) -> new LimitedMethod(method, limit, context));
    }

    @Bean
    @ConditionalOnClass(name = "org.springframework.web.bind.annotation.ControllerAdvice")
    static RefusedRequests grapevineRefusedRequests() {
        return new RefusedRequests();
    }

    /** Like {@code @EnableTransactionManagement}, so that a lock also works with {@code spring.aop.auto=false}. */
    static final class Proxies implements ImportBeanDefinitionRegistrar {
        @Override
        public void registerBeanDefinitions(AnnotationMetadata metadata, BeanDefinitionRegistry registry) {
            AopConfigUtils.registerAutoProxyCreatorIfNecessary(registry);
        }
    }
}
