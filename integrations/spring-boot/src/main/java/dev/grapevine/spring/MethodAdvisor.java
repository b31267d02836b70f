package dev.grapevine.spring;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.KotlinDetector;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotatedElementUtils;

/** Applies one annotation to the calls of the methods that have it, and checks those methods when the application starts. */
@SuppressWarnings("serial") // Spring's advisors are serializable, but a node is not
final class MethodAdvisor<A extends Annotation> extends StaticMethodMatcherPointcutAdvisor
        implements SmartInitializingSingleton {
    private static final Logger LOG = LoggerFactory.getLogger(MethodAdvisor.class);
    private static final String TRANSACTION_ADVISOR =
            "org.springframework.transaction.config.internalTransactionAdvisor";

    /** Creates the interceptor of one method, or throws an {@link IllegalArgumentException} that says what is wrong with it. */
    interface Factory<A> {
        MethodInterceptor create(Method method, Class<?> type, A annotation);
    }

    private final Class<A> annotationType;
    private final int distance;
    private final ConfigurableListableBeanFactory beans;
    private final Factory<A> factory;
    private final Map<Method, MethodInterceptor> interceptors = new ConcurrentHashMap<>();

    /** @param distance how far its order is ahead of that of transactions */
    MethodAdvisor(Class<A> annotationType, int distance, ConfigurableListableBeanFactory beans, Factory<A> factory) {
        this.annotationType = annotationType;
        this.distance = distance;
        this.beans = beans;
        this.factory = factory;
        setClassFilter(BeanMethod::isSearched);
        setAdvice((MethodInterceptor) this::invoke);
    }

    @Override
    public boolean matches(Method method, Class<?> type) {
        return AnnotatedElementUtils.hasAnnotation(AopUtils.getMostSpecificMethod(method, type), annotationType);
    }

    /** Just outside the transaction, wherever that is. By default, Spring Security has then checked the caller. */
    @Override
    public int getOrder() {
        return (int) Math.max(HIGHEST_PRECEDENCE, (long) transactionOrder() - distance);
    }

    private int transactionOrder() {
        return beans.containsBean(TRANSACTION_ADVISOR) && beans.getBean(TRANSACTION_ADVISOR) instanceof Ordered advisor
                ? advisor.getOrder()
                : LOWEST_PRECEDENCE;
    }

    private @Nullable Object invoke(MethodInvocation call) throws Throwable {
        Class<?> type = AopUtils.getTargetClass(Objects.requireNonNull(call.getThis()));
        return interceptorOf(AopUtils.getMostSpecificMethod(call.getMethod(), type), type)
                .invoke(call);
    }

    private MethodInterceptor interceptorOf(Method method, Class<?> type) {
        MethodInterceptor interceptor = interceptors.get(method);
        if (interceptor != null) return interceptor;
        // Outside computeIfAbsent, since it creates beans, which may call annotated methods.
        A annotation = Objects.requireNonNull(AnnotatedElementUtils.findMergedAnnotation(method, annotationType));
        interceptor = factory.create(method, type, annotation);
        interceptors.put(method, interceptor);
        return interceptor;
    }

    /** Covers lazy beans and those of other scopes, without creating them. */
    @Override
    public void afterSingletonsInstantiated() {
        BeanMethod.forEachDeclared(beans, annotationType, (bean, type, method, annotation) -> {
            if ((method.getModifiers() & (Modifier.PRIVATE | Modifier.STATIC | Modifier.FINAL)) != 0)
                throw new IllegalArgumentException(
                        "the method must not be private, static or final, because a proxy has to override it");
            if (KotlinDetector.isSuspendingFunction(method))
                throw new IllegalArgumentException("the method must not be a suspending function");
            if (transactionOrder() < HIGHEST_PRECEDENCE + distance)
                throw new IllegalArgumentException("it must come before the transaction: add " + distance
                        + " to the order of @EnableTransactionManagement");
            // Only a warning, since a test may have replaced the bean by a stand-in.
            Object singleton = beans.getSingleton(bean);
            if (type.isInstance(singleton) && !AopUtils.isAopProxy(singleton))
                LOG.warn(
                        "@{} has no effect on the bean {}, which has no proxy: it was registered as an object, or a BeanPostProcessor needs it",
                        annotationType.getSimpleName(),
                        bean);
            interceptorOf(method, type);
        });
    }
}
