package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.RateLimiter;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.support.AutowireCandidateQualifier;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;

/** Defines a lazy bean for each rate limit in the properties: {@code logins} is its qualifier, and {@code loginsRateLimiter} its name. */
record RateLimiterRegistrar(Environment environment) implements ImportBeanDefinitionRegistrar {
    @Override
    public void registerBeanDefinitions(AnnotationMetadata metadata, BeanDefinitionRegistry registry) {
        CoordinationProperties properties =
                Binder.get(environment).bindOrCreate(CoordinationProperties.PREFIX, CoordinationProperties.class);
        for (String name : properties.rateLimits().keySet()) {
            RootBeanDefinition limiter = new RootBeanDefinition(RateLimiterRegistrar.class);
            limiter.setFactoryMethodName("create");
            limiter.getConstructorArgumentValues().addIndexedArgumentValue(0, name);
            limiter.setAutowireMode(RootBeanDefinition.AUTOWIRE_CONSTRUCTOR);
            limiter.addQualifier(new AutowireCandidateQualifier(Qualifier.class, name));
            limiter.setLazyInit(true);
            registry.registerBeanDefinition(name + "RateLimiter", limiter);
        }
    }

    static RateLimiter create(
            String name, Grapevine node, CoordinationProperties properties, ApplicationContext context) {
        String property = CoordinationProperties.PREFIX + ".rate-limits." + name;
        CoordinationProperties.Limit limit = properties.rateLimits().get(name);
        if (limit == null)
            throw new InvalidPropertyException(
                    property, "must be set, because it was when the application was processed ahead of time");
        Coordination group = groupFor(limit.failOpen(), node, context);
        try {
            return group.rateLimiter(name, limit.toRateLimit());
        } catch (IllegalArgumentException e) {
            throw new InvalidPropertyException(property, e);
        }
    }

    /** Returns the application's group, or for a limit that fails open one without a quorum if the settings allow no other. */
    static Coordination groupFor(boolean failsOpen, Grapevine node, ApplicationContext context) {
        boolean needsBean = !failsOpen || !context.containsBean("grapevineCoordination"); // the user's own
        if (needsBean) return context.getBean(Coordination.class);
        return new GroupFactory(node, context.getBean(CoordinationProperties.class), context)
                .openWithoutQuorum()
                .orElseGet(() -> context.getBean(Coordination.class));
    }
}
