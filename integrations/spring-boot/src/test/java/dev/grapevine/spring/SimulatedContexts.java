package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.runner.AbstractApplicationContextRunner;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Creates application contexts around the nodes of a simulated cluster on which {@link Groups} has been started. */
final class SimulatedContexts {
    @EnableConfigurationProperties(GrapevineProperties.class)
    static class Properties {}

    private SimulatedContexts() {}

    static ApplicationContextRunner on(Grapevine node) {
        return on(node, new ApplicationContextRunner());
    }

    static <R extends AbstractApplicationContextRunner<R, ?, ?>> R on(Grapevine node, R runner) {
        return runner.withConfiguration(AutoConfigurations.of(CoordinationAutoConfiguration.class))
                .withUserConfiguration(Properties.class)
                .withBean(Grapevine.class, () -> node, bean -> bean.setDestroyMethodName(""))
                .withPropertyValues("spring.application.name=shop", "grapevine.coordination.expected-members=3");
    }
}
