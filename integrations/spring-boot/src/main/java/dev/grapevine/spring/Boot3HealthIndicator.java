package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Map;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.util.ClassUtils;

/**
 * Shows the {@link HealthReport} on Spring Boot 3.5. Its health types are in another package of an artifact that Spring
 * Boot 4 also has, so one module cannot be compiled against both, and this class uses reflection.
 */
final class Boot3HealthIndicator implements FactoryBean<Object> {
    static final String INTERFACE = "org.springframework.boot.actuate.health.HealthIndicator";

    private final ObjectProvider<Grapevine> node;
    private final Class<?> indicator =
            ClassUtils.resolveClassName(INTERFACE, getClass().getClassLoader());

    /** Spring creates this to learn its type, also while it processes the application ahead of time. That must not start the node. */
    Boot3HealthIndicator(ObjectProvider<Grapevine> node) {
        this.node = node;
    }

    @Override
    public Class<?> getObjectType() {
        return indicator;
    }

    @Override
    public Object getObject() {
        return Proxy.newProxyInstance(
                indicator.getClassLoader(), new Class<?>[] {indicator}, (proxy, method, arguments) -> {
                    if (method.isDefault()) return InvocationHandler.invokeDefault(proxy, method, arguments);
                    return switch (method.getName()) {
                        case "health" -> health(method.getReturnType());
                        case "equals" -> isSame(proxy, arguments[0]);
                        default -> method.invoke(this, arguments);
                    };
                });
    }

    @SuppressWarnings("ReferenceEquality") // what Object.equals does
    private static boolean isSame(Object proxy, Object other) {
        return proxy == other;
    }

    private Object health(Class<?> health) throws ReflectiveOperationException {
        HealthReport report = HealthReport.of(node.getObject());
        Object builder = health.getMethod("status", String.class).invoke(null, report.status());
        builder.getClass().getMethod("withDetails", Map.class).invoke(builder, report.details());
        return builder.getClass().getMethod("build").invoke(builder);
    }
}
