package dev.grapevine.spring;

import dev.grapevine.management.ManagementRequest;
import dev.grapevine.settings.Setting;
import dev.grapevine.settings.SettingTable;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.aot.hint.TypeReference;
import org.springframework.boot.context.properties.bind.BindableRuntimeHintsRegistrar;
import org.springframework.core.ResolvableType;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Tells Spring's ahead-of-time (AOT) processing what the starter and the node reach by reflection, whatever the application's beans are. */
final class StarterHints implements RuntimeHintsRegistrar {
    /** Classes that are looked up by name, to learn whether an optional library is there. */
    private static final List<String> OPTIONAL = List.of(
            "com.fasterxml.jackson.databind.ObjectMapper",
            "tools.jackson.databind.ObjectMapper",
            "dev.grapevine.seeds.JdbcSeeds",
            "io.micrometer.tracing.Tracer",
            "reactor.core.publisher.Mono",
            "org.springframework.transaction.support.TransactionSynchronization");

    private static final List<String> JACKSON_MODULES = List.of(
            "com.fasterxml.jackson.datatype.jsr310.JavaTimeModule",
            "com.fasterxml.jackson.datatype.jdk8.Jdk8Module",
            "com.fasterxml.jackson.module.paramnames.ParameterNamesModule",
            "com.fasterxml.jackson.module.kotlin.KotlinModule",
            "tools.jackson.module.kotlin.KotlinModule");

    /** What {@link ActuatorHealth} and {@link Boot3HealthIndicator} call, in Spring Boot 4 and then in 3.5. */
    private static final List<String> HEALTH = List.of(
            "org.springframework.boot.health.actuate.endpoint.HealthEndpoint",
            "org.springframework.boot.health.actuate.endpoint.CompositeHealthDescriptor",
            "org.springframework.boot.actuate.health.HealthEndpoint",
            "org.springframework.boot.actuate.health.CompositeHealth",
            "org.springframework.boot.actuate.health.Health",
            "org.springframework.boot.actuate.health.Health$Builder",
            Boot3HealthIndicator.INTERFACE);

    @Override
    public void registerHints(RuntimeHints hints, @Nullable ClassLoader loader) {
        ReflectionHints reflection = hints.reflection();
        registerProperties(hints);
        reflection.registerType(KeyExpression.Root.class, MemberCategory.INVOKE_PUBLIC_METHODS);
        reflection.registerField(Objects.requireNonNull(
                ReflectionUtils.findField(SimpleAsyncTaskExecutor.class, AsyncTasks.DECORATOR_FIELD)));
        hints.resources().registerPattern("dev/grapevine/internal/version.properties");
        for (String name : OPTIONAL) reflection.registerTypeIfPresent(loader, name);
        for (String name : JACKSON_MODULES)
            reflection.registerTypeIfPresent(loader, name, MemberCategory.INVOKE_PUBLIC_CONSTRUCTORS);
        for (String name : HEALTH) reflection.registerTypeIfPresent(loader, name, MemberCategory.INVOKE_PUBLIC_METHODS);
        if (ClassUtils.isPresent(Boot3HealthIndicator.INTERFACE, loader))
            hints.proxies().registerJdkProxy(TypeReference.of(Boot3HealthIndicator.INTERFACE));
        if (ClassUtils.isPresent("org.springframework.boot.actuate.endpoint.annotation.Endpoint", loader))
            registerReports(reflection);
        if (ClassUtils.isPresent("org.springframework.cloud.gateway.filter.ratelimit.RateLimiter", loader))
            BindableRuntimeHintsRegistrar.forTypes(GatewayRateLimiter.Config.class)
                    .registerHints(hints);
    }

    /** Spring covers only the properties that are beans. The starter also binds those of features that are off, and the node's settings. */
    private static void registerProperties(RuntimeHints hints) {
        BindableRuntimeHintsRegistrar.forTypes(UnknownPropertyCheck.TYPES).registerHints(hints);
        for (Setting<?> setting : SettingTable.ALL) {
            Class<?> type = NodeProperties.typeOf(setting).getType().toClass();
            if (type.isEnum()) new BindingReflectionHintsRegistrar().registerReflectionHints(hints.reflection(), type);
        }
    }

    /** {@link GrapevineEndpoint} declares its reports as {@code Object}. */
    private static void registerReports(ReflectionHints hints) {
        Set<Class<?>> seen = new HashSet<>();
        for (Class<?> request : ManagementRequest.class.getPermittedSubclasses())
            BeanMethodHints.registerValue(
                    hints,
                    ResolvableType.forClass(ManagementRequest.class, request).getGeneric(0),
                    seen);
    }
}
