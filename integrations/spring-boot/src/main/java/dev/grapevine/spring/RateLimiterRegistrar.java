package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.RateLimiter;
import java.util.Objects;
import org.springframework.beans.factory.ObjectProvider;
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
            String name,
            ObjectProvider<Coordination> bean,
            Grapevine node,
            CoordinationProperties properties,
            ApplicationContext context) {
        CoordinationProperties.Limit limit =
                Objects.requireNonNull(properties.rateLimits().get(name));
        boolean needsBean = !limit.failOpen() || !context.containsBean("grapevineCoordination"); // the user's own
        Coordination group = needsBean
                ? bean.getObject()
                : new GroupFactory(node, properties, context)
                        .openWithoutQuorum()
                        .orElseGet(bean::getObject);
        try {
            return group.rateLimiter(name, limit.toRateLimit());
        } catch (IllegalArgumentException e) {
            throw new InvalidPropertyException(CoordinationProperties.PREFIX + ".rate-limits." + name, e);
        }
    }
}
