package dev.grapevine.spring.test;

import dev.grapevine.testkit.SimulatedCluster;
import dev.grapevine.testkit.SimulatedProcess;
import java.time.Clock;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.task.TaskDecorator;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.concurrent.ConcurrentTaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * Moves the thread pools that are beans into the simulation, and with them {@code @Scheduled} and {@code @Async}. Spring's pools
 * have no setter for their executor, and a new bean would lose the application's subclass and error handler; hence the reflection.
 */
record VirtualPools(SimulatedCluster cluster, SimulatedProcess process, Clock clock) implements BeanPostProcessor {
    private static final TaskDecorator NO_DECORATOR = task -> task;

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof ThreadPoolTaskScheduler scheduler) {
            scheduler.setClock(clock);
            replace(bean, "scheduledExecutor", scheduler.getScheduledThreadPoolExecutor());
        } else if (bean instanceof ThreadPoolTaskExecutor executor) {
            replace(bean, "threadPoolExecutor", executor.getThreadPoolExecutor());
        } else if (bean.getClass() == ThreadPoolExecutor.class
                || bean.getClass() == ScheduledThreadPoolExecutor.class) {
            return like((ThreadPoolExecutor) bean, NO_DECORATOR);
        }
        return bean;
    }

    private void replace(Object bean, String field, ThreadPoolExecutor real) {
        TaskDecorator decorator =
                ReflectionTestUtils.getField(bean, "taskDecorator") instanceof TaskDecorator own ? own : NO_DECORATOR;
        ReflectionTestUtils.setField(bean, field, like(real, decorator));
    }

    /** A pool grows beyond its core size only when its queue is full. */
    private VirtualPool like(ThreadPoolExecutor real, TaskDecorator decorator) {
        real.shutdown();
        int threads = real.getQueue() instanceof SynchronousQueue ? real.getMaximumPoolSize() : real.getCorePoolSize();
        return new VirtualPool(cluster, process, Math.max(1, threads), decorator);
    }

    /** Spring adds an initial delay to the system's time, since what it puts in front of the scheduler beans has no other clock. */
    void configure(ScheduledTaskRegistrar registrar) {
        TaskScheduler scheduler = registrar.getScheduler();
        if (scheduler == null) return;
        if (scheduler instanceof ConcurrentTaskScheduler own) { // from a SchedulingConfigurer
            own.setClock(clock);
            if (!(own.getConcurrentExecutor() instanceof VirtualPool))
                own.setScheduledExecutor(
                        own.getConcurrentExecutor() instanceof ThreadPoolExecutor real
                                ? like(real, NO_DECORATOR)
                                : new VirtualPool(cluster, process, 1, NO_DECORATOR));
        }
        ProxyFactory proxy = new ProxyFactory(scheduler);
        proxy.addAdvice(
                (MethodInterceptor) call -> call.getMethod().getName().equals("getClock") ? clock : call.proceed());
        registrar.setTaskScheduler((TaskScheduler) proxy.getProxy());
    }
}
