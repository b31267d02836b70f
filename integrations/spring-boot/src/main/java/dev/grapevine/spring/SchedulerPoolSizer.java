package dev.grapevine.spring;

import dev.grapevine.coordination.Coordination;
import java.util.Set;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.LockProvider;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskHolder;

/**
 * Gives Spring Boot's default scheduler a thread for each task if ShedLock's provider uses a group. ShedLock's API is blocking, so
 * with the single default thread, one task that waits for a failover would delay all others.
 */
final class SchedulerPoolSizer implements SmartInitializingSingleton {
    private static final Logger LOG = LoggerFactory.getLogger(SchedulerPoolSizer.class);
    private static final String POOL_SIZE = "spring.task.scheduling.pool.size";
    private static final String SCHEDULER = "taskScheduler";

    private final ConfigurableListableBeanFactory beans;
    private final Environment environment;

    SchedulerPoolSizer(ConfigurableListableBeanFactory beans, Environment environment) {
        this.beans = beans;
        this.environment = environment;
    }

    @Override
    public void afterSingletonsInstantiated() {
        if (!hasDefaultScheduler()
                || !hasProvider()
                || !(beans.getBean(SCHEDULER) instanceof ThreadPoolTaskScheduler scheduler)) return;
        int tasks = beans.getBeanProvider(ScheduledTaskHolder.class).stream()
                .mapToInt(holder -> holder.getScheduledTasks().size())
                .sum();
        if (tasks <= scheduler.getScheduledThreadPoolExecutor().getCorePoolSize()) return;
        scheduler.setPoolSize(tasks);
        LOG.info(
                "Scheduled tasks run on {} threads, so that a wait for a lock delays no other task; {} overrides that",
                tasks,
                POOL_SIZE);
    }

    private boolean hasDefaultScheduler() {
        return !environment.containsProperty(POOL_SIZE)
                && beans.containsBeanDefinition(SCHEDULER)
                && beans.getBeanDefinition(SCHEDULER).getFactoryBeanName() instanceof String factory
                && factory.startsWith("org.springframework.boot.");
    }

    /** Goes by what a provider depends on, since another one may wrap it. */
    private boolean hasProvider() {
        Set<String> providers = beans.getBeansOfType(LockProvider.class).keySet();
        return Stream.of(beans.getBeanNamesForType(Coordination.class))
                .flatMap(group -> Stream.of(beans.getDependentBeans(group)))
                .anyMatch(providers::contains);
    }
}
