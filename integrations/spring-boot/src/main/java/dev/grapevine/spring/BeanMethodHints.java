package dev.grapevine.spring;

import dev.grapevine.Topic;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.TypeVariable;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.aot.hint.ExecutableMode;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.beans.factory.aot.BeanRegistrationAotContribution;
import org.springframework.beans.factory.aot.BeanRegistrationAotProcessor;
import org.springframework.beans.factory.support.RegisteredBean;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Tells Spring's ahead-of-time (AOT) processing what the starter reaches by reflection in the application's beans: the annotated
 * methods, the JSON payloads of listeners, and the arguments that a key may read.
 */
final class BeanMethodHints implements BeanRegistrationAotProcessor {
    private static final List<Class<? extends Annotation>> ANNOTATIONS =
            List.of(GrapevineJob.class, GrapevineListener.class, GrapevineLock.class, GrapevineRateLimit.class);

    @Override
    public @Nullable BeanRegistrationAotContribution processAheadOfTime(RegisteredBean bean) {
        Class<?> type = bean.getBeanClass();
        if (!BeanMethod.isSearched(type)) return null;
        ReflectionUtils.MethodFilter isAnnotated = method ->
                ANNOTATIONS.stream().anyMatch(annotation -> AnnotatedElementUtils.hasAnnotation(method, annotation));
        Set<Method> methods = MethodIntrospector.selectMethods(type, isAnnotated);
        if (methods.isEmpty()) return null;
        return (generation, code) ->
                methods.forEach(method -> register(generation.getRuntimeHints().reflection(), method, type));
    }

    private static void register(ReflectionHints hints, Method method, Class<?> type) {
        hints.registerMethod(method, ExecutableMode.INVOKE);
        // A JDK proxy is called through its interface.
        hints.registerMethod(ClassUtils.getInterfaceMethodIfPossible(method, type), ExecutableMode.INVOKE);
        if (!AnnotatedElementUtils.hasAnnotation(method, GrapevineListener.class) && !hasKey(method)) return;
        for (int i = 0; i < method.getParameterCount(); i++) {
            ResolvableType parameter = ResolvableType.forMethodParameter(method, i, type);
            ResolvableType value = parameter.toClass() == Topic.Message.class ? parameter.getGeneric(0) : parameter;
            registerValue(hints, value, new HashSet<>());
        }
    }

    private static boolean hasKey(Method method) {
        GrapevineLock lock = AnnotatedElementUtils.findMergedAnnotation(method, GrapevineLock.class);
        GrapevineRateLimit limit = AnnotatedElementUtils.findMergedAnnotation(method, GrapevineRateLimit.class);
        return (lock != null && !lock.key().isEmpty())
                || (limit != null && !limit.key().isEmpty());
    }

    /** Spring follows the properties of a type, but not its subtypes, which Jackson may create in its place. */
    static void registerValue(ReflectionHints hints, ResolvableType value, Set<Class<?>> seen) {
        Class<?> type = value.toClass();
        if (type.isArray()) {
            registerValue(hints, value.getComponentType(), seen);
            return;
        }
        boolean isOwn = !type.isPrimitive() && !type.getName().startsWith("java.");
        boolean isFirst = isOwn && seen.add(type);
        if (isFirst) {
            new BindingReflectionHintsRegistrar().registerReflectionHints(hints, type);
            for (Class<?> subtype : subtypes(type)) registerValue(hints, ResolvableType.forClass(subtype), seen);
            ReflectionUtils.doWithFields(
                    type,
                    field -> registerValue(hints, ResolvableType.forField(field, type), seen),
                    field -> !Modifier.isStatic(field.getModifiers()));
        }
        // A variable such as T extends Comparable<T> has itself as an argument.
        if (isFirst || !(value.getType() instanceof TypeVariable))
            for (ResolvableType argument : value.getGenerics()) registerValue(hints, argument, seen);
    }

    private static List<Class<?>> subtypes(Class<?> type) {
        List<Class<?>> subtypes = new ArrayList<>();
        if (type.isSealed()) subtypes.addAll(List.of(type.getPermittedSubclasses()));
        MergedAnnotation<Annotation> listed =
                MergedAnnotations.from(type).get("com.fasterxml.jackson.annotation.JsonSubTypes");
        if (listed.isPresent())
            for (MergedAnnotation<Annotation> entry : listed.getAnnotationArray("value", Annotation.class))
                subtypes.add(entry.getClass("value"));
        return subtypes;
    }
}
