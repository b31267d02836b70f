package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Page;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Topic;
import dev.grapevine.system.Chromium;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The dashboard's views, in a real browser. */
@Timeout(180)
class DashboardIT {
    @RegisterExtension
    final TestAgents agents = new TestAgents();

    @Test
    void oneClickSaysWhyAnInstanceIsRed() throws Exception {
        Agent a = agents.startReady("a", Map.of());
        Agent b = agents.startReady("b", Map.of());
        agents.startReady("c", Map.of());
        agents.put(
                b,
                "/v1/agent/service/register",
                "{'Name': 'web', 'Port': 80, 'Tags': ['v2'], 'Meta': {'team': 'shop'},"
                        + " 'Check': {'TTL': '1h', 'Status': 'passing'}}");
        try (Chromium browser = new Chromium()) {
            Page page = browser.page();
            page.navigate(a.addresses().http() + "/ui");
            browser.awaitText("#services", "1 of 1");
            browser.awaitText("#events", "web on b: registered");
            browser.awaitText("#problems-part", "all checks are passing");

            agents.put(
                    b, "/v1/agent/check/update/service:web", "{'Status': 'critical', 'Output': 'HTTP 503\\n<b>busy'}");
            browser.awaitText("#events", "web on b: passing to critical, HTTP 503");
            browser.awaitText("#problems .critical", "failing");
            page.press("#problems a", "Enter");
            browser.awaitText("#instances", "<b>busy");
            assertThat(page.url()).endsWith("#/services/web");
            page.reload();
            browser.awaitText("#instances", "team=shop");

            agents.put(b, "/v1/agent/service/maintenance/web?enable=true&reason=new+disk", "");
            browser.awaitText("#instances", "new disk");

            b.node().kill();
            browser.awaitText("#instances", "Its host b has failed");
            page.locator("#instances a:text-is('b')").first().click();
            browser.awaitText("#member-part", "failed");
            browser.awaitText("#why", "suspect");
            page.goBack();
            page.goBack();
            browser.awaitText("#problems", "b: the node has failed (affects 1 instance)");
            browser.awaitText("#events", "web on b: maintenance began, new disk");

            a.close();
            browser.awaitText("#error", "No updates");
            assertThat(page.locator(".alive").count())
                    .as("nothing is shown as alive now")
                    .isPositive()
                    .isEqualTo(page.locator(".stale .alive").count());
        }
    }

    @Test
    void aReaderBrowsesKeysAndPagesThroughInstances() throws Exception {
        Agent a = agents.start("a", Map.of("http.token", "secret", "http.read-token", "reader"));
        String name = "db/ü 100%?#";
        for (int i = 0; i < 60; i++)
            putWithToken(a, "/v1/agent/service/register", """
                    {"Name": "%s", "ID": "i%d", "Check": {"TTL": "1h", "Status": "%s", "Notes": "note %2$d"}}""".formatted(name, i, i == 42 ? "critical" : "passing"));
        for (String key : List.of("config/web/a%20b%3F", "config/db", "other"))
            putWithToken(a, "/v1/kv/" + key, "größe <b>");
        try (Chromium browser = new Chromium()) {
            Page page = browser.page();
            page.navigate(a.addresses().http().toString().replace("//", "//anyone:reader@") + "/");
            browser.awaitText("#events", name);
            page.click("#services a");
            browser.awaitText("#instances-rest", "50 of 60 shown");
            browser.awaitText(".instance:first-child", "note 42");
            page.click("#instances-rest button");
            browser.awaitText("#instances", "i9 on a");
            page.fill("#search", "i57");
            browser.awaitText(".instance:only-child", "note 57");
            page.reload();
            browser.awaitText(".instance:only-child", "note 57");
            page.fill("#search", "failing");
            browser.awaitText(".instance:only-child", "note 42");

            page.click("nav a:text-is('Keys')");
            page.click("#keys a:text-is('config/')");
            page.click("#keys a:text-is('web/')");
            page.click("#keys a:text-is('a b?')");
            browser.awaitText("#value", "größe <b>");
            page.click(".crumbs a:text-is('config/')");
            browser.awaitText("#keys", "db");
            assertThat(page.locator("#keys a").allInnerTexts()).containsExactly("db", "web/");

            page.click("nav a:text-is('Network')");
            browser.awaitText("#views-hint", "sees every node as alive");
            page.fill("#message input", "hello");
            page.press("#message input", "Enter");
            browser.awaitText("#delivery", "token");
        }
    }

    @Test
    void anAgentShowsTheStateAndTheTopicsOfAnApplication() throws Exception {
        Agent agent = agents.startReady("agent", Map.of());
        CompletableFuture<Void> released = new CompletableFuture<>();
        try (Grapevine app = Grapevine.builder("app")
                        .seeds(agent.node().address().toString())
                        .start();
                Chromium browser = new Chromium()) {
            app.initialSync(TestAgents.TIMEOUT).join();
            LwwMap<String> prices = app.state().lwwMap("shop/prices?", Codec.STRING);
            for (int i = 100; i < 210; i++) prices.put("item-" + i, "<b>" + i);
            prices.put("long", "x".repeat(5_000) + "the end").join();
            Topic<String> topic = app.topic("orders", Codec.STRING);
            topic.onMessage(message -> released.join());
            topic.publish("one").join();

            Page page = browser.page();
            page.navigate(agent.addresses().http() + "/#/state");
            page.click("#collections a:text-is('shop/prices?')");
            browser.awaitText("#entries-part", "111 keys");
            page.click("#pages button:text-is('Next')");
            browser.awaitText("#entries", "<b>209");
            page.fill("#search", "lo");
            browser.awaitText("#entries-part", "1 key with this prefix");
            page.click("#entries button");
            browser.awaitText("#entries", "the end");

            page.click("nav a:text-is('Topics')");
            browser.awaitText("#topics tr:has-text('orders')", "lags");
            released.complete(null);
            browser.awaitText("#topics tr:has-text('orders')", "keeps up");

            app.state().setQuota("shop/prices?", 1_000).join();
            page.click("#health a:has-text('Collection full')");
            browser.awaitText(".reason:has-text('COLLECTION_FULL')", "shop/prices?");
        } finally {
            released.complete(null);
        }
        assertThat(agents.get(agent, "/v1/management/entries?collection=grapevine/external")
                        .statusCode())
                .isEqualTo(403);
        assertThat(agents.get(agent, "/v1/management/state?limit=0").statusCode())
                .isEqualTo(400);
    }

    @Test
    void anAgentWithoutATokenGivesEntriesOnlyToItsOwnHost() throws Exception {
        Optional<InetAddress> outside = NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(ip -> ip instanceof Inet4Address && !ip.isLoopbackAddress())
                .findFirst();
        assumeTrue(outside.isPresent(), "needs an address besides loopback");
        Agent agent = agents.startReady(
                "a", Map.of("http.address", outside.orElseThrow().getHostAddress() + ":0", "http.open", true));

        assertThat(agents.get(agent, "/v1/management/entries?collection=prices").body())
                .contains("needs a token");
    }

    private void putWithToken(Agent agent, String path, String body) throws Exception {
        assertThat(agents.send(agent, "PUT", path, body, "X-Consul-Token", "secret")
                        .statusCode())
                .isEqualTo(200);
    }
}
