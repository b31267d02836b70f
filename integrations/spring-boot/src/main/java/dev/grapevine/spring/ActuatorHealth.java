package dev.grapevine.spring;

import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;

/** Reads the status of {@code /actuator/health}. Uses reflection, since the types differ between Spring Boot 3.5 and 4. */
final class ActuatorHealth implements Supplier<String> {
    private static final Logger LOG = LoggerFactory.getLogger(ActuatorHealth.class);
    private static final String BEAN = "healthEndpoint";

    private final BeanFactory beans;

    ActuatorHealth(BeanFactory beans) {
        this.beans = beans;
    }

    /** Returns a status code such as {@code UP}; {@code UNKNOWN} without Actuator. */
    @Override
    public String get() {
        if (!beans.containsBean(BEAN)) return "UNKNOWN";
        try {
            Object health = call(beans.getBean(BEAN), "health");
            return call(health, "getStatus").toString();
        } catch (ReflectiveOperationException | RuntimeException e) {
            LOG.warn("The application's health check failed", e);
            return "DOWN";
        }
    }

    private static Object call(Object target, String method) throws ReflectiveOperationException {
        return target.getClass().getMethod(method).invoke(target);
    }
}
