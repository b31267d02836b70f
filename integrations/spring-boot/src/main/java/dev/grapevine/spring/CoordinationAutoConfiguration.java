package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.coordination.Coordination;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;

/** Jobs, locks and rate limits. The group is lazy, so an application that uses none of them needs no quorum. */
@AutoConfiguration(after = GrapevineAutoConfiguration.class)
@ConditionalOnBooleanProperty(name = "grapevine.enabled", matchIfMissing = true)
@EnableConfigurationProperties(CoordinationProperties.class)
@Import({RateLimiterRegistrar.class, MethodAdvisorConfiguration.class})
class CoordinationAutoConfiguration {
    @Bean
    GroupStartup grapevineGroupStartup(CoordinationProperties properties) {
        return new GroupStartup(properties.startupTimeout());
    }

    @Bean
    @Lazy
    @ConditionalOnMissingBean
    Coordination grapevineCoordination(
            Grapevine node, CoordinationProperties properties, GroupStartup startup, ApplicationContext context) {
        Coordination group = new GroupFactory(node, properties, context).open();
        startup.onOpened(group);
        return group;
    }

    @Bean
    @ConditionalOnClass(name = "net.javacrumbs.shedlock.core.LockProvider")
    static SchedulerThreads grapevineSchedulerThreads() {
        return new SchedulerThreads();
    }

    @Bean
    static GroupReadiness grapevineGroupReadiness(ObjectProvider<ServiceRegistrar> registrar) {
        return new GroupReadiness(registrar);
    }

    @Bean
    @ConditionalOnClass(name = "org.springframework.transaction.ConfigurableTransactionManager")
    static CommitCheck grapevineCommitCheck() {
        return new CommitCheck();
    }

    @Bean
    JobScheduler grapevineJobs(
            CoordinationProperties properties, ConfigurableListableBeanFactory beans, Environment environment) {
        return new JobScheduler(beans, environment, properties.shutdownTimeout());
    }
}
