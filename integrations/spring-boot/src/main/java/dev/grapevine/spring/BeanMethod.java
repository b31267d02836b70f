package dev.grapevine.spring;

import dev.grapevine.RejectedException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.function.BiConsumer;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.stereotype.Component;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * An annotated method of a singleton.
 *
 * @param bean the proxy, if it has one
 * @param type the class behind the proxy
 * @param declared the method in that class
 * @param invocable the method to call on the bean
 */
record BeanMethod(Object bean, Class<?> type, Method declared, Method invocable) {
    /** Visits the methods that have an annotation, which creates their beans. An error names the method. */
    static <A extends Annotation> void forEach(
            ConfigurableListableBeanFactory beans, Class<A> annotationType, BiConsumer<BeanMethod, A> action) {
        forEachDeclared(beans, annotationType, (name, type, method, annotation) -> {
            if (!beans.isSingleton(name)) throw new IllegalArgumentException("the bean must be a singleton");
            action.accept(of(beans.getBean(name), type, method), annotation);
        });
    }

    interface Visitor<A> {
        void visit(String bean, Class<?> type, Method method, A annotation);
    }

    /** Like {@link #forEach}, for beans of any scope, which it does not create. */
    static <A extends Annotation> void forEachDeclared(
            ConfigurableListableBeanFactory beans, Class<A> annotationType, Visitor<A> visitor) {
        for (String name : beans.getBeanNamesForType(Object.class)) {
            if (ScopedProxyUtils.isScopedTarget(name)) continue; // its proxy is a singleton, and is visited
            Class<?> type = AutoProxyUtils.determineTargetClass(beans, name);
            if (type == null || !isSearched(type)) continue;
            MethodIntrospector.MetadataLookup<A> lookup =
                    method -> AnnotatedElementUtils.findMergedAnnotation(method, annotationType);
            MethodIntrospector.selectMethods(type, lookup).forEach((method, annotation) -> {
                try {
                    visitor.visit(name, type, method, annotation);
                } catch (IllegalArgumentException | IllegalStateException | RejectedException e) {
                    throw new IllegalStateException(
                            "@" + annotationType.getSimpleName() + " " + type.getName() + "." + method.getName() + ": "
                                    + e.getMessage(),
                            e);
                }
            });
        }
    }

    /** Searching Spring's own classes would only slow the start. Components count, since PetClinic shares their packages. */
    static boolean isSearched(Class<?> type) {
        return !type.getName().startsWith("org.springframework.")
                || AnnotatedElementUtils.isAnnotated(ClassUtils.getUserClass(type), Component.class);
    }

    private static BeanMethod of(Object bean, Class<?> type, Method declared) {
        if (AopUtils.isCglibProxy(bean) && Modifier.isFinal(declared.getModifiers()))
            throw new IllegalArgumentException("the method must not be final, because its bean has a proxy");
        Method invocable = AopUtils.selectInvocableMethod(declared, bean.getClass());
        ReflectionUtils.makeAccessible(invocable);
        return new BeanMethod(bean, type, declared, invocable);
    }
}
