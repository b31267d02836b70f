package coordinated;

import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.RateLimiter;
import dev.grapevine.spring.GrapevineJob;
import dev.grapevine.spring.GrapevineLockProvider;
import dev.grapevine.spring.GrapevineLockRegistry;
import net.javacrumbs.shedlock.core.LockAssert;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Prints a line for each feature that works. */
@SpringBootApplication
@EnableScheduling
@EnableSchedulerLock(defaultLockAtMostFor = "1m")
public class Coordinated {
    public static void main(String[] args) {
        SpringApplication.run(Coordinated.class, args);
    }

    @Bean
    LockProvider lockProvider(Coordination group) {
        return new GrapevineLockProvider(group);
    }

    @Bean
    LockRegistry lockRegistry(Coordination group) {
        return GrapevineLockRegistry.of(group);
    }

    @Bean
    LockRegistryLeaderInitiator initiator(Coordination group) {
        return new LockRegistryLeaderInitiator(GrapevineLockRegistry.forLeaderElection(group));
    }

    @Bean
    ApplicationRunner login(@Qualifier("logins") RateLimiter logins) {
        return arguments -> System.out.println("remaining " + logins.tryAcquire("ann").join().remaining());
    }

    @Component
    public static class Tasks {
        @GrapevineJob(name = "job", fixedRate = "1s")
        public void job() {
            System.out.println("job");
        }

        @Scheduled(fixedDelay = 1_000)
        @SchedulerLock(name = "task")
        public void task() {
            LockAssert.assertLocked();
            System.out.println("task");
        }

        @EventListener(OnGrantedEvent.class)
        public void onGranted() {
            System.out.println("leader");
        }
    }
}
