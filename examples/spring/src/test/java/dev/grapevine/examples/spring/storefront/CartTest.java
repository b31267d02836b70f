package dev.grapevine.examples.spring.storefront;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.delete;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;

import dev.grapevine.spring.test.SimulatedApplication;
import dev.grapevine.spring.test.SimulatedBrowser;
import dev.grapevine.spring.test.SimulatedClusterTest;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.SimulatedCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;

/** Three storefronts in one JVM, on a virtual network and in virtual time. */
@Tag("nightly")
class CartTest {
    private static String cart(SimulatedBrowser browser, int instance) throws IOException {
        return browser.send(instance, get("/cart")).join().getContentAsString();
    }

    @SimulatedClusterTest(seeds = 1, properties = "server.servlet.session.cookie.name=SID")
    void aCartOutlivesACrashButNeitherALogoutNorHalfAnHour(SimulatedApplication shop, SimulatedCluster cluster)
            throws IOException {
        SimulatedBrowser ann = shop.newBrowser();
        SimulatedBrowser bob = shop.newBrowser();
        assertThat(bob.send(0, post("/cart/tea")).join().getHeader("Set-Cookie"))
                .matches("SID=.*; HttpOnly; SameSite=Lax");
        ann.send(0, post("/cart/tea")).join();
        List.of(ann.send(1, post("/cart/milk")), ann.send(2, post("/cart/sugar")))
                .forEach(CompletableFuture::join);
        assertThat(cart(ann, 0)).isEqualTo("{\"milk\":1,\"sugar\":1,\"tea\":1}");

        SimulatedBrowser thief = ann.copy();
        Fault cut = cluster.partition(2);
        ann.send(2, delete("/cart")).join();
        thief.send(0, post("/cart/tea")).join();
        cut.heal();
        cluster.runFor(Duration.ofSeconds(30));
        assertThat(cart(thief, 0)).isEqualTo("{}");

        cluster.crash(0);
        cluster.runFor(Duration.ofMinutes(29));
        assertThat(cart(bob, 1)).isEqualTo("{\"tea\":1}");
        cluster.runFor(Duration.ofMinutes(30));
        assertThat(cart(bob, 2)).isEqualTo("{}");
    }
}
