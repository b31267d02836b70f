package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.micrometer.ObservationTracing;
import dev.grapevine.tracing.Operation;
import dev.grapevine.tracing.Tracing;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.util.ClassUtils;

/** Traces the node through the application's {@link ObservationRegistry}. */
@AutoConfiguration
@ConditionalOnBooleanProperty(name = "grapevine.enabled", matchIfMissing = true)
class TracingAutoConfiguration {
    @Bean
    DeferredTracing grapevineTracing(ApplicationContext context) {
        return new DeferredTracing(context);
    }

    /** Gets the registry once all beans exist, because the beans that configure it may depend on the node. */
    static final class DeferredTracing implements GrapevineCustomizer, SmartInitializingSingleton, Ordered {
        private static final String TRACER = "io.micrometer.tracing.Tracer";

        private final ApplicationContext context;
        private volatile Tracing tracing = new ObservationTracing(ObservationRegistry.NOOP);

        DeferredTracing(ApplicationContext context) {
            this.context = context;
        }

        @Override
        public void customize(Grapevine.Builder builder) {
            if (isEnabled()) builder.tracing(new Current());
        }

        /** Not the bean itself, which would be a candidate wherever the application injects a {@link Tracing}. */
        private final class Current implements Tracing {
            @Override
            public Span start(Operation operation) {
                return tracing.start(operation);
            }

            @Override
            public @Nullable Snapshot capture() {
                return tracing.capture();
            }
        }

        // Actuator alone has a registry too. Observing each message there would cost time and give no trace.
        private boolean isEnabled() {
            boolean hasTracer = ClassUtils.isPresent(TRACER, context.getClassLoader());
            return context.getEnvironment().getProperty("grapevine.tracing", Boolean.class, hasTracer)
                    && BeanFactoryUtils.beanNamesForTypeIncludingAncestors(
                                            context, ObservationRegistry.class, true, false)
                                    .length
                            > 0;
        }

        @Override
        public void afterSingletonsInstantiated() {
            if (isEnabled()) tracing = new ObservationTracing(context.getBean(ObservationRegistry.class));
        }

        /** Comes first, so that the application's customizers can set another tracing. */
        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }
    }
}
