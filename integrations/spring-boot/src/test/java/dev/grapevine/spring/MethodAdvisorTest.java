package dev.grapevine.spring;

import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.grapevine.testkit.SimulatedCluster;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.samples.Visits;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import reactor.core.publisher.Mono;

/** The mistakes that stop the start, and the methods that look like mistakes but are none. */
@Tag("slow")
class MethodAdvisorTest {
    private final SimulatedCluster cluster = SimulatedCluster.of(3, 1);
    private final ApplicationContextRunner application = SimulatedContexts.on(cluster.node(0))
            .withPropertyValues("grapevine.coordination.rate-limits.logins.permits=3");

    static class Configurable {
        @GrapevineLock(name = "${name:a}", key = "${key:}", waitTime = "${wait:1s}", timeout = "${timeout:}")
        @GrapevineRateLimit(name = "${limit:logins}")
        String run(List<String> ids) {
            return CurrentLock.lease().toString();
        }
    }

    static class Private {
        @GrapevineLock(name = "a")
        @SuppressWarnings("UnusedMethod")
        private void run() {}
    }

    static class Final {
        @GrapevineRateLimit(name = "logins")
        final void run() {}
    }

    static class Reactive {
        @GrapevineLock(name = "a")
        Mono<Void> run() {
            return Mono.empty();
        }
    }

    static class Later {
        @GrapevineLock(name = "a")
        CompletableFuture<Void> run() {
            return new CompletableFuture<>();
        }
    }

    static class OtherPublisher {
        @GrapevineRateLimit(name = "logins")
        Flow.Publisher<Void> run() {
            return subscriber -> {};
        }
    }

    static class Greedy {
        @GrapevineRateLimit(name = "logins", permits = 4)
        void run() {}
    }

    interface Reports {
        @Async
        @GrapevineLock(name = "a", key = "#p0")
        CompletableFuture<String> write(String id);
    }

    @EnableAsync
    static class Asynchronous {
        @Bean
        Reports reports() {
            return new Reports() {
                @Override
                public CompletableFuture<String> write(String id) {
                    return CompletableFuture.completedFuture(CurrentLock.lease().toString());
                }
            };
        }
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            name=            | name must not be empty
            key=#ids +       | key is no SpEL expression
            key='a' + #id    | key uses #id, which is no parameter
            key=ids          | write #ids for a parameter
            key=@tenant.id   | key uses @tenant, which is no bean
            wait=soon        | waitTime must be a time like 30s
            timeout=0        | timeout must be positive
            limit=login      | set grapevine.coordination.rate-limits.login.permits
            """)
    void aBadAttributeStopsTheStartEvenIfItsBeanIsLazy(String property, String message) {
        application
                .withPropertyValues(property)
                .withBean(Configurable.class, Configurable::new, bean -> bean.setLazyInit(true))
                .run(context ->
                        assertThat(context).getFailure().hasMessageContainingAll("Configurable.run: ", message));
    }

    @ParameterizedTest
    @CsvSource({
        "Private, must not be private",
        "Final, static or final",
        "Reactive, must not return a Mono",
        "Later, must not return a CompletableFuture",
        "OtherPublisher, return a Mono or a Flux",
        "Greedy, permits must be from 1 to the burst"
    })
    void soDoesAnUnsuitableMethod(String name, String message) throws ClassNotFoundException {
        application
                .withBean(Class.forName(getClass().getName() + "$" + name))
                .run(context -> assertThat(context).getFailure().hasMessageContainingAll(name + ".run: ", message));
    }

    @Test
    void aBeanWithoutAProxyIsReported() {
        Logger logger = (Logger) LoggerFactory.getLogger(MethodAdvisor.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.setLevel(Level.WARN);
        logger.addAppender(log);

        application
                .withInitializer(context -> context.getBeanFactory().registerSingleton("plain", new Configurable()))
                .run(context -> assertThat(context).hasNotFailed());

        logger.detachAppender(log);
        logger.setLevel(null);
        assertThat(log.list)
                .anyMatch(line ->
                        line.getFormattedMessage().startsWith("@GrapevineLock has no effect on the bean plain"));
    }

    @Test
    void aKeyCanUseWhatThatOfACacheCan() {
        Groups.start(cluster);
        application
                .withPropertyValues(
                        "key=methodName + #a0[0] + #ids.?[bytes.length > 1].size() + @tenant + #root.args.length")
                .withBean("tenant", String.class, () -> "acme")
                .withBean(Configurable.class, Configurable::new, bean -> bean.setScope("prototype"))
                .run(context -> assertThat(context.getBean(Configurable.class).run(List.of("x", "yy")))
                        .startsWith("lock a/runx1acme1 "));
    }

    @Test
    void anAsyncMethodOfAnInterfaceTakesItsLockOnTheExecutor() {
        Groups.start(cluster);
        application
                .withUserConfiguration(Asynchronous.class)
                .withBean("taskExecutor", Executor.class, () -> task -> cluster.after(0, ofMillis(1), task))
                .run(context -> assertThat(
                                cluster.await(context.getBean(Reports.class).write("7")))
                        .startsWith("lock a/7 "));
    }

    @Test
    void anApplicationMayLiveInSpringsPackages() {
        Groups.start(cluster);
        application
                .withBean(Visits.class)
                .run(context ->
                        assertThat(context.getBean(Visits.class).isLocked()).isTrue());
    }
}
