package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Response;
import dev.grapevine.RpcException;
import dev.grapevine.RpcMethod;
import dev.grapevine.Service;
import dev.grapevine.membership.Profile;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;

/** Tests what {@code docs/how-to/rpc.md} promises to the callers of an application that is starting. */
class RpcAtStartupIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @AutoClose("kill")
    private final Grapevine caller =
            Grapevine.builder("caller").cluster("shop").profile(Profile.LOCAL).start();

    private CompletableFuture<Response<String>> earlyRequest;
    private CompletableFuture<Response<String>> earlyRequestWithoutHandler;

    @ImportAutoConfiguration(GrapevineAutoConfiguration.class)
    static class Shop {}

    @Test
    void anApplicationIsListedAsHealthyOnlyAfterItsBeansHaveRegisteredTheirHandlers() {
        try (ConfigurableApplicationContext first = start()) {
            assertServesOnceListed();
            first.getBean(Grapevine.class).kill(); // leaves its registration behind
            try (ConfigurableApplicationContext second = start()) {
                assertServesOnceListed();
                second.getBean(Grapevine.class).kill();
            }
        }
    }

    @Test
    void aRequestWaitsForTheBeanThatRegistersItsHandler() {
        try (ConfigurableApplicationContext context = start()) {
            assertThat(earlyRequest.join().value()).isEqualTo("3");
            assertThat(earlyRequestWithoutHandler)
                    .failsWithin(TIMEOUT)
                    .withThrowableOfType(ExecutionException.class)
                    .havingCause()
                    .isInstanceOfSatisfying(
                            RpcException.class, e -> assertThat(e.reason()).isEqualTo(RpcException.Reason.NO_HANDLER));
            context.getBean(Grapevine.class).kill();
        }
    }

    private ConfigurableApplicationContext start() {
        return new SpringApplicationBuilder(Shop.class)
                .web(WebApplicationType.NONE)
                .initializers((GenericApplicationContext context) ->
                        context.registerBean("prices", AutoCloseable.class, () -> {
                            context.getBean(ServiceRegistrar.class); // the worst order
                            return createBean(context.getBean(Grapevine.class));
                        }))
                .properties(
                        "spring.application.name=shop",
                        "grapevine.name=shop-1",
                        "grapevine.profile=local",
                        "grapevine.registration.port=8080",
                        "grapevine.seeds=" + caller.address())
                .run();
    }

    private AutoCloseable createBean(Grapevine node) {
        node.awaitMembers(2, TIMEOUT);
        // Once the caller has this registration, it has all earlier ones of the node.
        node.services()
                .registerUntilRestart(Service.named("marker").port(node.port()))
                .join();
        await().atMost(TIMEOUT)
                .until(() -> caller.services().healthy("marker").stream()
                        .anyMatch(instance -> instance.service().port().orElseThrow() == node.port()));

        assertThat(caller.member("shop-1").orElseThrow().isLive()).isTrue();
        assertThat(caller.services().healthy("shop")).isEmpty();
        earlyRequest = price(caller).request("shop-1", "apple", TIMEOUT);
        earlyRequestWithoutHandler = method(caller, "stock").request("shop-1", "apple", TIMEOUT);
        // Once this is answered, those have arrived.
        method(node, "echo").onRequest(request -> request.respond(""));
        method(caller, "echo").request("shop-1", "", TIMEOUT).join();
        return price(node).onRequest(request -> request.respond("3"));
    }

    private void assertServesOnceListed() {
        String listed = await().atMost(TIMEOUT)
                .until(() -> caller.services().healthy("shop"), instances -> !instances.isEmpty())
                .getFirst()
                .node()
                .name();
        assertThat(price(caller).request(listed, "apple").join().value()).isEqualTo("3");
    }

    private static RpcMethod<String, String> price(Grapevine node) {
        return method(node, "price");
    }

    private static RpcMethod<String, String> method(Grapevine node, String name) {
        return node.rpc().method(name, Codec.STRING, Codec.STRING);
    }
}
