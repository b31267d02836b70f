package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext;

@SpringBootTest(
        classes = TestIsolationIT.Shop.class,
        webEnvironment = SpringBootTest.WebEnvironment.NONE,
        properties = {
            "spring.main.banner-mode=off",
            "grapevine.bind=192.0.2.1:7946",
            "grapevine.seeds=${NO_SEEDS}",
            "grapevine.encryption-key=${NO_KEY}",
            "grapevine.encryption-mode=prefer",
            "grapevine.tls.bundle=missing",
            "grapevine.seed-provider.kubernetes.label-selector=app=shop",
            "grapevine.data-directory=/dev/null/data",
            "grapevine.record=/dev/null/recording"
        })
@DirtiesContext
class TestIsolationIT {
    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(GrapevineAutoConfiguration.class)
    static class Shop {}

    @Test
    void productionSettingsWorkInATest(@Autowired Grapevine node, ConfigurableApplicationContext context) {
        context.pause();
        assertThat(node.health().isReady()).isTrue();
        context.restart();
        node.state().lwwMap("prices", Codec.STRING).put("tea", "2").join();
        node.state().flush().join();
        assertThat(context.getBean(TestIsolation.class).directory()).isNotEmptyDirectory();
    }

    @Test
    void aRingThatExpectsThreeMembersWorksAlone(@Autowired Grapevine node) {
        Ring ring = node.ring("jobs", RingOptions.exclusive(3));
        await().atMost(Duration.ofSeconds(30)).until(() -> ring.owns("reprice"));
    }

    @Test
    void testLibrariesOnTheClassPathAreNoTest() {
        assertThatThrownBy(() -> new SpringApplicationBuilder(Shop.class)
                        .web(WebApplicationType.NONE)
                        .run("--spring.main.banner-mode=off", "--grapevine.bind=0.0.0.0:0"))
                .hasStackTraceContaining("grapevine.encryption-key is not set");
    }
}
