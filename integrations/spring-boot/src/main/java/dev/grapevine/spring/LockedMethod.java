package dev.grapevine.spring;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.DistributedLock;
import dev.grapevine.coordination.Lease;
import dev.grapevine.spring.CallRefusedException.Reason;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.UnaryOperator;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ClassUtils;

/** A method with a {@link GrapevineLock}, checked and with its placeholders resolved. */
final class LockedMethod implements MethodInterceptor {
    private static final int MAX_NAME_BYTES = 1024;
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration RETRY_AFTER = Duration.ofSeconds(1);
    private static final boolean HAS_TRANSACTIONS = ClassUtils.isPresent(
            "org.springframework.transaction.support.TransactionSynchronization", LockedMethod.class.getClassLoader());

    private final String name;
    private final KeyExpression key;
    private final Duration waitTime;
    private final @Nullable Duration timeout;
    private final HeldLocks held;
    private final Coordination group;

    LockedMethod(Method method, Class<?> type, GrapevineLock lock, HeldLocks held, ApplicationContext context) {
        checkReturnType(method, type);
        UnaryOperator<String> resolve = context.getEnvironment()::resolveRequiredPlaceholders;
        name = resolve.apply(lock.name());
        if (name.isEmpty()) throw new IllegalArgumentException("name must not be empty");
        key = new KeyExpression(resolve.apply(lock.key()), method, context);
        waitTime = JobMethod.duration("waitTime", resolve.apply(lock.waitTime()));
        if (waitTime.isNegative()) throw new IllegalArgumentException("waitTime must not be negative");
        String limit = resolve.apply(lock.timeout());
        timeout = limit.isEmpty() ? null : JobMethod.duration("timeout", limit);
        if (timeout != null && !timeout.isPositive()) throw new IllegalArgumentException("timeout must be positive");
        this.held = held;
        group = context.getBean(Coordination.class);
        group.lock(hashed("")); // refuses a name that leaves no room for a hash, and a group that has no locks
    }

    private static void checkReturnType(Method method, Class<?> type) {
        Class<?> result = method.getReturnType();
        boolean isAsync = AnnotatedElementUtils.hasAnnotation(method, Async.class)
                || AnnotatedElementUtils.hasAnnotation(type, Async.class);
        boolean endsLater = Future.class.isAssignableFrom(result)
                ? !isAsync
                : CompletionStage.class.isAssignableFrom(result)
                        || Callable.class.isAssignableFrom(result)
                        || result.getPackageName().equals("org.springframework.web.context.request.async")
                        || ReactiveAdapterRegistry.getSharedInstance().getAdapter(result) != null;
        if (endsLater)
            throw new IllegalArgumentException("the method must not return a " + result.getSimpleName()
                    + ", because the lock is released when it returns. Put the lock on a method that blocks");
    }

    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
        DistributedLock lock = group.lock(key.evaluate(call).map(this::lockName).orElse(name));
        HeldLocks.Hold hold = held.enter(lock.name(), () -> acquire(lock));
        try {
            hold.check();
            Object result = CurrentLock.proceedUnder(hold.lease(), call);
            hold.check();
            return result;
        } finally {
            if (!HAS_TRANSACTIONS || !CommitCheck.runAfterCurrentTransaction(hold::exit)) hold.exit();
        }
    }

    private String lockName(String value) {
        String plain = name + "/" + value;
        return plain.getBytes(StandardCharsets.UTF_8).length <= MAX_NAME_BYTES ? plain : hashed(value);
    }

    private String hashed(String value) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(value.getBytes(StandardCharsets.UTF_8));
            return name + "/" + HexFormat.of().formatHex(hash);
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }

    /** The future gives a grant back by itself if the wait for it is interrupted. */
    private Lease acquire(DistributedLock lock) {
        try {
            Lease lease = waitTime.isPositive()
                    ? lock.acquire(waitTime).get()
                    : lock.withResponseTimeout(RESPONSE_TIMEOUT)
                            .tryAcquire()
                            .get()
                            .orElseThrow(() -> refusal(Reason.LOCK_HELD, lock + " is held by another caller", null));
            if (timeout != null) lease.expireAfter(timeout);
            return lease;
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            boolean isHeld = waitTime.isPositive()
                    && cause instanceof ClusterTimeoutException timedOut
                    && timedOut.missing().isEmpty()
                    && group.isAvailable();
            throw refusal(
                    isHeld ? Reason.LOCK_HELD : Reason.LOCK_UNAVAILABLE, String.valueOf(cause.getMessage()), cause);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw refusal(Reason.LOCK_UNAVAILABLE, "the wait for " + lock + " was interrupted", e);
        }
    }

    private static CallRefusedException refusal(Reason reason, String message, @Nullable Throwable cause) {
        return new CallRefusedException(reason, RETRY_AFTER, message, cause);
    }
}
