package dev.grapevine.spring;

import dev.grapevine.coordination.RateLimiter;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.core.ReactiveAdapterRegistry;
import reactor.core.publisher.Mono;

/** A method with a {@link GrapevineRateLimit}, checked and with its placeholders resolved. */
final class LimitedMethod implements MethodInterceptor {
    private static final String LIMITS = CoordinationProperties.PREFIX + ".rate-limits.";

    private final KeyExpression key;
    private final long permits;
    private final boolean isReactive;
    private final RateLimiter limiter;

    LimitedMethod(Method method, GrapevineRateLimit limit, ApplicationContext context) {
        UnaryOperator<String> resolve = context.getEnvironment()::resolveRequiredPlaceholders;
        String name = resolve.apply(limit.name());
        key = new KeyExpression(resolve.apply(limit.key()), method, context);
        permits = limit.permits();
        isReactive = isReactive(method.getReturnType());
        limiter = find(name, context);
        CoordinationProperties.Limit configured =
                context.getBean(CoordinationProperties.class).rateLimits().get(name);
        if (permits < 1
                || (configured != null && permits > configured.toRateLimit().burst()))
            throw new IllegalArgumentException("permits must be from 1 to the burst of " + limiter + ": " + permits);
    }

    private static boolean isReactive(Class<?> result) {
        if (List.of("reactor.core.publisher.Mono", "reactor.core.publisher.Flux")
                .contains(result.getName())) return true;
        if (!CompletionStage.class.isAssignableFrom(result)
                && ReactiveAdapterRegistry.getSharedInstance().getAdapter(result) != null)
            throw new IllegalArgumentException("return a Mono or a Flux instead of a " + result.getSimpleName());
        return false;
    }

    private static RateLimiter find(String name, ApplicationContext context) {
        try {
            return BeanFactoryAnnotationUtils.qualifiedBeanOfType(
                    context.getAutowireCapableBeanFactory(), RateLimiter.class, name);
        } catch (NoSuchBeanDefinitionException e) {
            throw new IllegalArgumentException(
                    "there is no rate limit " + name + ": set " + LIMITS + name + ".permits", e);
        }
    }

    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
        String bucket = key.evaluate(call).orElse("");
        if (isReactive) return Reactive.defer(this, bucket, (ProxyMethodInvocation) call);
        throwIfRefused(limiter.tryAcquire(bucket, permits).join());
        return call.proceed();
    }

    /** The message leaves out the key, which may be a client's secret. */
    private void throwIfRefused(RateLimiter.Decision decision) {
        if (decision.isAllowed()) return;
        throw new CallRefusedException(
                decision.isFallback()
                        ? CallRefusedException.Reason.LIMIT_UNAVAILABLE
                        : CallRefusedException.Reason.LIMIT_EXCEEDED,
                decision.retryAfter(),
                limiter + " has refused the call"
                        + (decision.isFallback() ? ", as the key's owner has not decided" : ""),
                null);
    }

    /** A class of its own, since Reactor is optional. */
    private static final class Reactive {
        static Object defer(LimitedMethod limit, String bucket, ProxyMethodInvocation call) {
            Mono<RateLimiter.Decision> allowed = Mono.fromFuture(
                            () -> limit.limiter.tryAcquire(bucket, limit.permits), true)
                    .doOnNext(limit::throwIfRefused);
            return call.getMethod().getReturnType() == Mono.class
                    ? allowed.flatMap(decision -> Mono.from(proceed(call)))
                    : allowed.flatMapMany(decision -> proceed(call));
        }

        /** Each subscription needs its own position in the chain of interceptors. */
        private static Publisher<?> proceed(ProxyMethodInvocation call) {
            try {
                return (Publisher<?>)
                        Objects.requireNonNull(call.invocableClone().proceed());
            } catch (Throwable e) {
                return Mono.error(e);
            }
        }
    }
}
