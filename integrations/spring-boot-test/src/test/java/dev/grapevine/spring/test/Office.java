package dev.grapevine.spring.test;

import dev.grapevine.Grapevine;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.JobRun;
import dev.grapevine.spring.GrapevineJob;
import dev.grapevine.spring.GrapevineListener;
import dev.grapevine.spring.GrapevineLockProvider;
import dev.grapevine.spring.GrapevineLockRegistry;
import jakarta.annotation.PreDestroy;
import jakarta.servlet.Filter;
import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletResponse;
import java.time.Clock;
import java.time.Duration;
import java.time.ZoneId;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.Lock;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.PropertySource;
import org.springframework.http.ResponseEntity;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.bind.annotation.CookieValue;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** An application that uses a little of everything, with the settings of production. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@EnableAsync
@EnableCaching
@EnableScheduling
@EnableSchedulerLock(defaultLockAtMostFor = "1m")
@PropertySource("classpath:dev/grapevine/spring/test/office.properties")
class Office {
    @Bean
    Clock clock() {
        return Clock.system(ZoneId.of("Europe/Berlin"));
    }

    @Bean
    LockProvider lockProvider(Coordination group) {
        return new GrapevineLockProvider(group);
    }

    @Bean
    LockRegistry<Lock> lockRegistry(Coordination group) {
        return GrapevineLockRegistry.of(group);
    }

    @Bean
    Filter signature(Grapevine node) {
        return (request, response, chain) -> {
            ((HttpServletResponse) response).setHeader("Served-By", node.name());
            chain.doFilter(request, response);
        };
    }

    @RestController
    static class Clerk {
        @Autowired
        Diary diary;

        @Autowired
        Grapevine node;

        @GrapevineJob(name = "report", cron = "${office.report:0 * * * * *}")
        public void report(JobRun run) {
            diary.write("job " + run.scheduledTime());
        }

        @Scheduled(initialDelay = 30_000, fixedRate = 60_000)
        public void tidy() {
            diary.write("tidy " + node.name());
        }

        @Scheduled(cron = "30 * * * * *")
        @SchedulerLock(name = "water", lockAtLeastFor = "10s")
        public void water() {
            diary.write("water " + node.name());
        }

        @GrapevineListener("memos")
        public void onMemo(String memo) {
            diary.write("memo " + memo + " at " + node.name());
        }

        @Async
        public void file(Duration time) {
            try {
                diary.sleep(time);
                diary.write("filed " + node.name());
            } finally {
                diary.write("finally " + node.name());
            }
        }

        @Cacheable("answers")
        public String answer(String question) {
            diary.write("load " + node.name());
            return question;
        }

        @CacheEvict("answers")
        public void forget(String question) {}

        @GetMapping("/visits")
        public String visit(
                @CookieValue(name = "visits", defaultValue = "0") int visits, HttpServletResponse response) {
            Cookie cookie = new Cookie("visits", String.valueOf(visits + 1));
            cookie.setMaxAge(10);
            response.addCookie(cookie);
            return cookie.getValue();
        }

        @GetMapping("/slow")
        public String slow() {
            diary.sleep(Duration.ofSeconds(15));
            return "done";
        }

        @GetMapping("/later")
        public Callable<ResponseEntity<String>> later() {
            return () -> ResponseEntity.accepted().body(slow());
        }

        @PreDestroy
        public void leave() {
            diary.write("destroyed " + node.name());
        }
    }
}
