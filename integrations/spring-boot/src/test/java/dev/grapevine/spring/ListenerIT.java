package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import dev.grapevine.jackson.JacksonCodec;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import reactor.core.publisher.Mono;

class ListenerIT {
    private static final List<Object> RECEIVED = new CopyOnWriteArrayList<>();

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(GrapevineAutoConfiguration.class))
            .withPropertyValues("grapevine.name=shop-1", "shop.topic=text");

    record Order(String item, int count) {}

    record Sku(String code) {}

    static class Listeners {
        @GrapevineListener("${shop.topic}")
        void text(String text) {
            if (text.equals("poison")) throw new IllegalStateException("expected by the test");
            RECEIVED.add(text);
        }

        @GrapevineListener("raw")
        void bytes(byte[] bytes) {
            RECEIVED.add(bytes.length);
        }

        @GrapevineListener("raw")
        void message(Topic.Message<?> message) {
            RECEIVED.add("message " + message.sequence());
        }

        @GrapevineListener("raw")
        void decoded(Sku sku) {
            RECEIVED.add(sku);
        }

        @GrapevineListener("orders")
        void order(Order order) {
            RECEIVED.add(order);
        }

        @GrapevineListener("batches")
        void batch(Topic.Message<List<Order>> batch) {
            RECEIVED.add(batch.value().getFirst().item() + " from " + batch.origin());
        }
    }

    static class Bad {
        @GrapevineListener("orders")
        void twoParameters(String one, String two) {}
    }

    static class Reactive {
        @GrapevineListener("orders")
        Mono<Void> order(String order) {
            return Mono.fromRunnable(() -> RECEIVED.add(order));
        }
    }

    static class Codecs {
        @Bean
        Codec<Sku> skus() {
            return Codec.of(sku -> new byte[0], bytes -> new Sku(new String(bytes, StandardCharsets.UTF_8)));
        }
    }

    @ParameterizedTest(name = "without {0}")
    @CsvSource({"com.fasterxml.jackson.databind", "tools.jackson"})
    void aLazyProxiedBeanGetsEachKindOfParameterAndOutlivesBadMessages(String missing) {
        RECEIVED.clear();
        application
                .withClassLoader(new FilteredClassLoader(missing))
                .withUserConfiguration(Codecs.class)
                .withBean(
                        Listeners.class,
                        () -> (Listeners) new ProxyFactory(new Listeners()).getProxy(),
                        bean -> bean.setLazyInit(true))
                .run(context -> {
                    Grapevine node = context.getBean(Grapevine.class);
                    TopicOptions fifo =
                            TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO); // a listener must not rule it out
                    node.topic("text", Codec.STRING).publish("poison");
                    node.topic("text", Codec.STRING).publish("hello");
                    node.topic("raw", Codec.STRING).publish("abc");
                    node.topic("orders", Codec.STRING, fifo).publish("not JSON");
                    node.topic("orders", JacksonCodec.of(Order.class), fifo).publish(new Order("tea", 2));
                    node.topic("batches", Codec.STRING).publish("[{\"item\": \"jam\", \"newField\": 1}]");
                    await().untilAsserted(() -> assertThat(RECEIVED)
                            .containsExactlyInAnyOrder(
                                    "hello", 3, "message 1", new Sku("abc"), new Order("tea", 2), "jam from shop-1"));
                });
    }

    @Test
    void anUnusableMethodFailsTheStartWithItsName() {
        application
                .withBean(Bad.class, Bad::new)
                .run(context -> assertThat(context.getStartupFailure())
                        .hasMessageContaining("Bad.twoParameters: the method must have one parameter"));
        application
                .withClassLoader(new FilteredClassLoader("tools.jackson", "com.fasterxml"))
                .withBean(Listeners.class)
                .run(context -> assertThat(context.getStartupFailure()).hasMessageContaining("add Jackson"));
    }

    @Test
    void aMethodWhoseWorkWouldNeverBeginFailsTheStart() {
        application
                .withBean(Reactive.class, Reactive::new)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining("Reactive.order: the method must not return a Mono"));
    }
}
