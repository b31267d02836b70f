package dev.grapevine.spring;

import dev.grapevine.coordination.Coordination;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;

/** Keeps jobs and leadership away from an instance that clients should avoid, in every group that is a bean. */
final class GroupReadiness implements BeanPostProcessor {
    private final ObjectProvider<ServiceRegistrar> registrar;

    GroupReadiness(ObjectProvider<ServiceRegistrar> registrar) {
        this.registrar = registrar;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof Coordination group) registrar.ifUnique(source -> source.onReadiness(group::setReady));
        return bean;
    }
}
