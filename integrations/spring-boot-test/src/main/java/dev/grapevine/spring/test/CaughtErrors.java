package dev.grapevine.spring.test;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.scheduling.annotation.AsyncAnnotationAdvisor;
import org.springframework.scheduling.support.DelegatingErrorHandlingRunnable;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.ErrorHandler;

/**
 * Lets an {@link Error} in a scheduled task or an {@code @Async} method fail the test, although Spring catches it. The error is
 * noted on its way to the application's handler, and thrown again when the task has ended.
 */
final class CaughtErrors implements BeanPostProcessor {
    private static final String HANDLER_FIELD = "errorHandler";

    /** A task keeps its thread while it waits. */
    private static final ThreadLocal<Error> CAUGHT = new ThreadLocal<>();

    /** Runs a task of a pool, and then throws the error that Spring has caught in it, if any. */
    static void rethrowAfter(Runnable task) {
        CAUGHT.remove(); // the thread may have run an @Async method outside a pool
        task.run();
        Error error = CAUGHT.get();
        CAUGHT.remove();
        if (error != null) throw error;
    }

    /** Wraps the handler and not the task, because a scheduler may look at the task's class. A cron task comes here for each run. */
    static void watchScheduled(Runnable task) {
        if (task instanceof DelegatingErrorHandlingRunnable
                && ReflectionTestUtils.getField(task, HANDLER_FIELD) instanceof ErrorHandler own
                && !(own instanceof NotingHandler))
            ReflectionTestUtils.setField(task, HANDLER_FIELD, new NotingHandler(own));
    }

    private record NotingHandler(ErrorHandler own) implements ErrorHandler {
        @Override
        public void handleError(Throwable thrown) {
            if (thrown instanceof Error error) CAUGHT.set(error);
            own.handleError(thrown);
        }
    }

    /** Puts an advice after Spring's, where it runs on the executor's thread. */
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (!(bean instanceof Advised proxy) || proxy.isFrozen()) return bean;
        Advisor[] advisors = proxy.getAdvisors();
        for (int i = advisors.length - 1; i >= 0; i--)
            if (advisors[i] instanceof AsyncAnnotationAdvisor async)
                proxy.addAdvisor(i + 1, new DefaultPointcutAdvisor(async.getPointcut(), (MethodInterceptor)
                        CaughtErrors::proceed));
        return bean;
    }

    private static @Nullable Object proceed(MethodInvocation call) throws Throwable {
        try {
            return call.proceed();
        } catch (Error error) {
            CAUGHT.set(error);
            throw error;
        }
    }
}
