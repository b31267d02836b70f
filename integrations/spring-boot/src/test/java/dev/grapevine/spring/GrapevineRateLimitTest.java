package dev.grapevine.spring;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.context.runner.AbstractApplicationContextRunner;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.mock.http.server.reactive.MockServerHttpRequest;
import org.springframework.mock.http.server.reactive.MockServerHttpResponse;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.mock.web.MockServletConfig;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.reactive.config.EnableWebFlux;
import org.springframework.web.server.adapter.WebHttpHandlerBuilder;
import org.springframework.web.servlet.DispatcherServlet;
import org.springframework.web.servlet.config.annotation.EnableWebMvc;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Spring MVC and WebFlux around a simulated node. */
@Tag("slow")
class GrapevineRateLimitTest {
    private static final String LIMIT = "grapevine.coordination.rate-limits.logins.";

    private final SimulatedCluster cluster = SimulatedCluster.of(3, 1);

    static class Logins {
        private int calls;

        @GrapevineRateLimit(name = "logins", key = "#user")
        String logIn(String user) {
            return "call " + ++calls;
        }

        @GrapevineRateLimit(name = "logins", key = "#user")
        Mono<String> logInLater(String user) {
            return Mono.just("call " + ++calls);
        }

        @GrapevineRateLimit(name = "logins", permits = 2)
        Flux<String> list() {
            return Flux.just("ann", "bob");
        }

        @GrapevineRateLimit(name = "logins", key = "#user")
        @GrapevineLock(name = "user", key = "#user", waitTime = "0")
        void rename(String user) {}
    }

    @RestController
    static class Pages {
        private final Logins logins;

        Pages(Logins logins) {
            this.logins = logins;
        }

        @GetMapping("/login")
        String logIn() {
            return logins.logIn("ann");
        }

        @GetMapping("/later")
        Mono<String> logInLater() {
            return logins.logInLater("ann");
        }

        @GetMapping("/rename")
        void rename() {
            logins.rename("bob");
        }
    }

    @RestControllerAdvice
    static class OwnHandler {
        @ExceptionHandler
        ResponseEntity<String> onRefusal(CallRefusedException refusal) {
            return ResponseEntity.status(HttpStatus.FORBIDDEN)
                    .body(refusal.reason().name());
        }
    }

    @EnableWebMvc
    static class Mvc {}

    @EnableWebFlux
    static class WebFlux {}

    @BeforeEach
    void start() {
        Groups.start(cluster);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private <R extends AbstractApplicationContextRunner<R, ?, ?>> R limited(R runner, int node) {
        return SimulatedContexts.on(cluster.node(node), runner)
                .withPropertyValues(LIMIT + "permits=2", LIMIT + "period=1m")
                .withBean(Logins.class);
    }

    private ApplicationContextRunner application(int node) {
        return limited(new ApplicationContextRunner(), node);
    }

    @Test
    void instancesShareTheBucketOfEachKey() {
        application(0)
                .run(one -> application(1).run(two -> {
                    Logins first = one.getBean(Logins.class);
                    first.logIn("ann");
                    two.getBean(Logins.class).logIn("ann");

                    assertThatThrownBy(() -> first.logIn("ann"))
                            .isInstanceOfSatisfying(CallRefusedException.class, refusal -> {
                                assertThat(refusal.reason()).isEqualTo(CallRefusedException.Reason.LIMIT_EXCEEDED);
                                assertThat(refusal.retryAfter()).isBetween(ofSeconds(29), ofSeconds(30));
                            });
                    assertThat(first.logIn("bob")).isEqualTo("call 2");
                    cluster.runFor(ofSeconds(30));
                    assertThat(first.logIn("ann")).isEqualTo("call 3");
                }));
    }

    @Test
    void aLimitThatFailsClosedSaysThatItIsUnavailable() {
        application(0).withPropertyValues(LIMIT + "fail-open=false").run(context -> {
            cluster.partition(0);
            cluster.runFor(ofSeconds(10));

            assertThatThrownBy(() -> context.getBean(Logins.class).logIn("ann"))
                    .hasFieldOrPropertyWithValue("reason", CallRefusedException.Reason.LIMIT_UNAVAILABLE);
        });
    }

    @Test
    void aReactiveMethodIsChargedAndCalledForEachSubscriptionWithoutBlocking() {
        application(0).run(context -> {
            Logins logins = context.getBean(Logins.class);
            Duration start = cluster.now();
            Mono<String> login = logins.logInLater("ann");
            CompletableFuture<String> first = login.toFuture();
            CompletableFuture<List<String>> list = logins.list().collectList().toFuture();

            assertThat(cluster.now()).isEqualTo(start);
            assertThat(cluster.await(first)).isEqualTo("call 1");
            assertThat(cluster.await(login.toFuture())).isEqualTo("call 2");
            assertThat(cluster.await(list)).containsExactly("ann", "bob");
            for (Mono<String> refused : List.of(login, logins.list().next()))
                assertThatThrownBy(() -> cluster.await(refused.toFuture()))
                        .hasCauseInstanceOf(CallRefusedException.class);
        });
    }

    @ParameterizedTest
    @CsvSource({"false, 429 30, 429 1", "true, 403 null, 403 null"})
    void springMvcAnswersARefusalUnlessTheApplicationDoes(boolean hasHandler, String overLimit, String locked) {
        Groups.group(cluster.node(1)).lock("user/bob").acquire(ofSeconds(1)).join();
        WebApplicationContextRunner web =
                limited(new WebApplicationContextRunner(), 0).withUserConfiguration(Mvc.class, Pages.class);
        (hasHandler ? web.withUserConfiguration(OwnHandler.class) : web).run(context -> {
            DispatcherServlet servlet = new DispatcherServlet(context.getSourceApplicationContext());
            servlet.init(new MockServletConfig());
            List<String> answers = new ArrayList<>();
            for (String path : List.of("/login", "/login", "/login", "/rename", "/rename", "/rename")) {
                MockHttpServletResponse response = new MockHttpServletResponse();
                servlet.service(new MockHttpServletRequest("GET", path), response);
                answers.add(response.getStatus() + " " + response.getHeader("Retry-After"));
            }

            assertThat(answers).containsExactly("200 null", "200 null", overLimit, locked, locked, overLimit);
        });
    }

    @ParameterizedTest
    @CsvSource({"false, 429 30", "true, 403 null"})
    void soDoesWebFlux(boolean hasHandler, String overLimit) {
        ReactiveWebApplicationContextRunner web =
                limited(new ReactiveWebApplicationContextRunner(), 0).withUserConfiguration(WebFlux.class, Pages.class);
        (hasHandler ? web.withUserConfiguration(OwnHandler.class) : web).run(context -> {
            List<String> answers = new ArrayList<>();
            for (String path : List.of("/later", "/later", "/later", "/login")) {
                MockServerHttpResponse response = new MockServerHttpResponse();
                response.setStatusCode(HttpStatus.OK);
                cluster.await(WebHttpHandlerBuilder.applicationContext(context)
                        .build()
                        .handle(MockServerHttpRequest.get(path).build(), response)
                        .toFuture());
                answers.add(Objects.requireNonNull(response.getStatusCode()).value() + " "
                        + response.getHeaders().getFirst("Retry-After"));
            }

            assertThat(answers).containsExactly("200 null", "200 null", overLimit, overLimit);
        });
    }
}
