package dev.grapevine.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.util.HashMap;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.AbstractApplicationContextRunner;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.mock.http.server.reactive.MockServerHttpRequest;
import org.springframework.mock.web.server.MockServerWebExchange;
import org.springframework.session.MapSessionRepository;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.web.http.SessionRepositoryFilter;
import org.springframework.web.server.session.WebSessionManager;
import reactor.core.publisher.Mono;

class SessionStoreAutoConfigurationTest {
    private static final AutoConfigurations SESSIONS = AutoConfigurations.of(SessionStoreAutoConfiguration.class);

    private static <R extends AbstractApplicationContextRunner<R, ?, ?>> R on(R runner, Grapevine node) {
        return runner.withConfiguration(SESSIONS)
                .withBean(Grapevine.class, () -> node, bean -> bean.setDestroyMethodName(""));
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void theTimeoutTheIdsAndTheCodecAreTheApplications(SimulatedCluster cluster) {
        Codec<Object> text =
                Codec.of(value -> value.toString().getBytes(UTF_8), bytes -> Integer.valueOf(new String(bytes, UTF_8)));
        on(new WebApplicationContextRunner(), cluster.node(0))
                .withPropertyValues("spring.application.name=shop", "server.servlet.session.timeout=90")
                .withBean("grapevineSessionCodec", Codec.class, () -> text)
                .withBean(SessionIdGenerator.class, () -> () -> "id")
                .run(context -> {
                    assertThat(context).hasSingleBean(SessionRepositoryFilter.class);
                    GrapevineSessionRepository sessions = context.getBean(GrapevineSessionRepository.class);
                    GrapevineSession session = sessions.createSession();
                    session.setAttribute("number", "42");
                    session.setAttribute("ofAnotherVersion", "tea");
                    sessions.save(session);

                    assertThat(cluster.node(1)
                                    .state()
                                    .multiValueMap("shop.sessions.attributes", Codec.BYTES)
                                    .keys())
                            .containsExactly("id");
                    Session read = sessions.findById("id");
                    assertThat(read.getMaxInactiveInterval()).hasSeconds(90);
                    assertThat(read.<Object>getAttribute("number")).isEqualTo(42);
                    assertThat(read.<Object>getAttribute("ofAnotherVersion")).isNull();
                });
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void itGivesWayToAnotherStoreAndToItsProperty(SimulatedCluster cluster) {
        WebApplicationContextRunner runner = on(new WebApplicationContextRunner(), cluster.node(0));
        for (WebApplicationContextRunner off : List.of(
                runner.withBean(MapSessionRepository.class, () -> new MapSessionRepository(new HashMap<>())),
                runner.withPropertyValues("grapevine.session.enabled=false"),
                runner.withClassLoader(new FilteredClassLoader(Session.class))))
            off.run(context -> assertThat(context).hasNotFailed().doesNotHaveBean("sessionRepository"));
    }

    @Test
    void webFluxKeepsItsSessionsInTheClusterToo() {
        try (Grapevine node = Grapevine.start("shop")) {
            on(new ReactiveWebApplicationContextRunner(), node).run(context -> {
                WebSessionManager manager = context.getBean(WebSessionManager.class);
                MockServerWebExchange first = MockServerWebExchange.from(MockServerHttpRequest.get("/"));
                manager.getSession(first)
                        .doOnNext(session -> session.getAttributes().put("cart", "tea"))
                        .then(Mono.defer(() -> first.getResponse().setComplete()))
                        .block();
                MockServerWebExchange second = MockServerWebExchange.from(MockServerHttpRequest.get("/")
                        .cookie(first.getResponse().getCookies().getFirst("SESSION")));
                assertThat(manager.getSession(second).block().<String>getAttribute("cart"))
                        .isEqualTo("tea");
                assertThat(node.state().status().usedBytes("application.sessions"))
                        .isPositive();
            });
        }
    }
}
