package dev.grapevine.agent;

import static dev.grapevine.system.Chromium.AMBER;
import static dev.grapevine.system.Chromium.RED;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.LoadState;
import com.sun.net.httpserver.HttpServer;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.agent.http.Dashboard;
import dev.grapevine.agent.http.ServerStatus;
import dev.grapevine.coordination.RateLimit;
import dev.grapevine.coordination.RateLimiter;
import dev.grapevine.coordination.Schedule;
import dev.grapevine.inspect.RunningInspector;
import dev.grapevine.management.Management;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.MembersReport;
import dev.grapevine.management.Paging;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.system.Chromium;
import dev.grapevine.testkit.SimulatedCluster;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Every page in a real browser: in both themes, at a phone's width and by keyboard. It leaves pictures in {@code target/screenshots}. */
@Tag("long")
@Timeout(600)
class DashboardPagesIT {
    /** Each page, and something that it shows once it has loaded. */
    private static final Map<String, String> PAGES = Map.ofEntries(
            Map.entry("", "Probe time"),
            Map.entry("nodes", "orders-2"),
            Map.entry("nodes/orders-1", "Probe time"),
            Map.entry("nodes/web-3", "Service instances"),
            Map.entry("services", "of 3"),
            Map.entry("services/web", "on web-3"),
            Map.entry("jobs", "newsletter"),
            Map.entry("jobs/invoices", "outcome"),
            Map.entry("locks", "lock"),
            Map.entry("limits", "logins"),
            Map.entry("rings", "voter"),
            Map.entry("state", "prices"),
            Map.entry("state/lww-map/prices", "coffee"),
            Map.entry("topics", "shipments"),
            Map.entry("keys", "The store has no keys"),
            Map.entry("events", "orders-3"),
            Map.entry("network", "Round-trip times"));

    @RegisterExtension
    final TestAgents agents = new TestAgents();

    private Chromium browser;
    private Page page;

    @BeforeEach
    void openBrowser() {
        browser = new Chromium();
        page = browser.page();
    }

    @AfterEach
    void closeBrowser() {
        if (browser != null) browser.close();
    }

    @Test
    void everyPageFitsAndItsColorsFollowTheHarm() {
        List<String> requests = new ArrayList<>();
        page.onRequest(request -> requests.add(request.url()));
        try (DashboardScene scene = new DashboardScene(agents)) {
            String origin = scene.agent.addresses().http();
            page.navigate(origin);
            browser.awaitText("#cluster-part", "No node is suspected, and none reports a broken path");
            assertThat(page.innerText("#title")).isEqualTo("shop");
            assertThat(page.title()).isEqualTo("Overview · shop");
            photographAll(origin, "healthy");

            scene.node("web-3").kill();
            page.navigate(origin + "/#/");
            browser.awaitText("#findings", "web-3 has failed: it did not answer the probes of");
            browser.awaitColor("#services .status.degraded", "color", AMBER);
            browser.awaitColor("#members .failed", "color", AMBER);
            browser.awaitColor("#problems .failed", "color", AMBER);
            assertThat(page.innerText("#problems")).doesNotContain("critical");
            browser.awaitColor("#health", "border-left-color", AMBER);
            browser.photograph("degraded");

            scene.node("orders-2").kill();
            scene.node("orders-3").kill();
            browser.awaitText("#health", "Group orders stopped");
            browser.awaitColor("#health", "border-left-color", RED);
            browser.awaitColor("#members tr:has-text('orders-2') .failed", "color", RED);
            browser.awaitColor("#members tr:has-text('web-3') .failed", "color", AMBER);
            browser.awaitColor(".reason:has-text('RING_UNAVAILABLE')", "border-left-color", RED);
            page.click("nav a:text-is('Jobs')");
            browser.awaitText(".job:has-text('invoices')", "Its group has stopped");
            photographAll(origin, "stopped");
            RateLimiter payments = scene.group("orders-1")
                    .rateLimiter("payments", RateLimit.of(1000, ofSeconds(1)).failClosed());
            page.navigate(origin + "/#/limits");
            await().atMost(ofSeconds(60))
                    .pollInSameThread()
                    .until(() -> !payments.tryAcquire("ann").join().isAllowed()
                            && page.locator(".limiter.is-stopped:has-text('failing closed')")
                                            .count()
                                    == 1);
            browser.awaitColor(".reason:has-text('RATE_LIMIT_FAILING')", "border-left-color", RED);
            browser.photograph("failing-closed");
            page.click("nav a:text-is('Rings')");
            page.click("button:has-text('Remove the 2 failed nodes') >> nth=0");
            browser.awaitText("#repair", "stays stopped until you start 1 more node");
            page.check("#repair input");
            page.click("#repair .primary");
            browser.awaitText("#repair", "Done");
            browser.awaitText("#repair", "stays stopped until you start 1 more node");
            assertThat(requests).isNotEmpty().allMatch(url -> url.startsWith(origin + "/") || url.startsWith("data:"));
        }
    }

    @Test
    void uiShowsThePastAtOnceAndRepairsByKeyboard() {
        try (DashboardScene scene = new DashboardScene(agents)) {
            agents.awaitBody(scene.agent, "/v1/management/history", "},{");
            try (RunningInspector ui = RunningInspector.ui(scene.address(), "--cluster=shop")) {
                page.navigate(ui.address);
                assertThat(Integer.parseInt(page.getAttribute("#traffic", "data-samples")))
                        .isGreaterThan(1);
                assertThat(page.innerText("#title")).isEqualTo("shop");
                browser.awaitText("#zones", "eu-c 2 alive");
                page.focus("#graph");
                List.of("ArrowRight", "ArrowRight", "Enter").forEach(page.keyboard()::press);
                browser.awaitText("#charts-part", "The last minutes on orders-1");

                page.press("nav a:text-is('Jobs')", "Enter");
                String job = ".job:has-text('newsletter')";
                browser.awaitText(job, "not run yet");
                page.press(job + " button:has-text('Pause')", "Enter");
                browser.awaitText("#repair", "agent will pause job newsletter of group orders");
                page.keyboard().press("Escape");
                PlaywrightAssertions.assertThat(page.locator(job + " button:has-text('Pause')"))
                        .isFocused();
                repair(job, "Run now", "trigger job newsletter");
                browser.awaitText(job, "succeeded on orders-");
                assertThat(page.locator(job + " .timeline .run.passing").count())
                        .isOne();
                assertThat(page.innerText(job)).doesNotContain("paused");
                repair(job, "Pause", "pause job newsletter");
                repair(job, "Resume", "resume job newsletter");

                var next = scene.group("orders-2").lock("stock/tea").acquire(TestAgents.TIMEOUT);
                page.press("nav a:text-is('Locks')", "Enter");
                browser.awaitText("#locks", "orders-2");
                browser.photograph("locks-waiting");
                repair("#locks", "Release", "which orders-1 holds");
                next.join();

                page.navigate(ui.address + "/#/state/lww-map/prices");
                repair("#entries tr:has-text('coffee')", "Delete", "delete 1 key (coffee)");
                page.press("button:has-text('Write a value')", "Enter");
                PlaywrightAssertions.assertThat(page.locator("#repair [name=key]"))
                        .isFocused();
                page.keyboard().type("tea");
                page.keyboard().press("Tab");
                page.keyboard().type("4 € & more\n");
                confirm("put 'tea'");
                assertThat(scene.node("web-1")
                                .state()
                                .lwwMap("prices", Codec.STRING)
                                .get("tea"))
                        .hasValue("4 € & more");
                assertThat(scene.node("web-1")
                                .state()
                                .lwwMap("prices", Codec.STRING)
                                .get("coffee"))
                        .isEmpty();
                page.press("button:has-text('Set the quota')", "Enter");
                page.fill("#repair input", "1.5");
                page.keyboard().press("Enter");
                confirm("to 1572864 bytes");

                scene.node("orders-2").kill();
                scene.node("orders-3").kill();
                page.press("nav a:text-is('Rings')", "Enter");
                browser.awaitText("#health", "Group orders stopped");
                page.press("button:has-text('Remove the 2 failed nodes')", "Enter");
                browser.awaitText("#repair", "its keys get two owners");
                browser.photograph("confirmation");
                page.press("#repair .primary", "Enter");
                PlaywrightAssertions.assertThat(page.locator("#repair [type=checkbox]"))
                        .isFocused();
                List.of("Space", "Tab", "Tab", "Enter").forEach(page.keyboard()::press);
                browser.awaitText("#repair", "Done: remove orders-2, orders-3");
                browser.awaitText("#summary", "2 left");
            }
        }
    }

    @Test
    void aReaderGetsCommandsAndFailuresSayWhy() {
        try (DashboardScene scene = new DashboardScene(agents)) {
            Agent guarded = agents.start(
                    "guarded",
                    Map.of(
                            "cluster",
                            "shop",
                            "allow-management-writes",
                            true,
                            "http.token",
                            TestAgents.TOKEN,
                            "http.read-token",
                            "reader"));
            page.navigate(guarded.addresses().http().replace("//", "//anyone:reader@") + "/#/jobs/invoices");
            page.press(".commands summary", "Enter");
            browser.awaitText(
                    ".commands",
                    "grapevine jobs trigger invoices --group=orders --addr="
                            + guarded.node().address() + " --cluster=shop");
            browser.awaitText(".commands", "this is the read-only token");
            assertThat(page.locator("main button").count()).isZero();
            browser.photograph("commands");

            var jobs = scene.group("orders-1").jobs();
            jobs.schedule("export", Schedule.fixedRate(ofSeconds(2)), run -> {
                throw new IllegalStateException("the <b>disk is full");
            });
            page.click("nav a:text-is('Jobs')");
            browser.awaitText(".job.is-stopped:first-child .why", "the <b>disk is full");
            browser.awaitColor("#health", "border-left-color", RED);
            browser.photograph("failing-job");

            page.navigate(scene.agent.addresses().http() + "/#/state/lww-map/prices");
            page.click("#entries tr:has-text('tea') button");
            browser.awaitText("#repair", "delete 1 key (tea)");
            scene.agent
                    .node()
                    .state()
                    .lwwMap("prices", Codec.STRING)
                    .remove("tea")
                    .join();
            page.click("#repair .primary");
            browser.awaitText("#repair", "has no key tea");
        }
    }

    @Test
    void aRunIsCancelledAServiceStopsAndAPageWithoutAServerClaimsNothing() {
        try (DashboardScene scene = new DashboardScene(agents)) {
            scene.group("orders-1")
                    .jobs()
                    .schedule("import", Schedule.fixedRate(Duration.ofDays(365)), run -> new CountDownLatch(1).await());
            page.navigate(scene.agent.addresses().http() + "/#/jobs/import");
            repair(".job", "Run now", "trigger job import");
            browser.awaitText(".job h3", "running");
            browser.photograph("running-job");
            repair(".job", "Cancel the run", "cancel job import");
            browser.awaitText("#runs-0", "cancelled");

            scene.node("web-3").services().register(Service.named("mail")).join();
            page.click("nav a:text-is('Overview')");
            browser.awaitText("#services", "mail");
            scene.node("web-3").kill();
            browser.awaitText("#health", "Service mail stopped");
            browser.awaitColor("#services tr:has-text('mail') .status", "color", RED);
            browser.awaitColor("#services tr:has-text('web') .status", "color", AMBER);
            browser.awaitColor("#members .failed", "color", RED);

            scene.agent.close();
            browser.awaitText("#error", "No updates");
            PlaywrightAssertions.assertThat(page.locator("#graph + .legend")).hasText("○ health unknown");
            browser.photograph("no-server");
        }
    }

    @Test
    void anotherSiteCanNeitherFrameThePageNorPostARepair() throws Exception {
        Agent agent = agents.startReady("a", Map.of("allow-management-writes", true));
        String target = agent.addresses().http();
        byte[] html =
                ("<iframe src='%s/'></iframe><form method=post action='%1$s/v1/repairs/state/put?collection=m&key=k'><button>go</button></form>")
                        .formatted(target)
                        .getBytes(StandardCharsets.UTF_8);
        HttpServer other = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        other.createContext("/", exchange -> {
            exchange.getResponseHeaders().add("Content-Type", "text/html");
            exchange.sendResponseHeaders(200, html.length);
            exchange.getResponseBody().write(html);
            exchange.close();
        });
        other.start();
        try {
            page.navigate("http://127.0.0.1:" + other.getAddress().getPort());
            page.waitForLoadState(LoadState.LOAD);
            assertThat(page.frames().getLast().locator("#app").count()).isZero();
            page.click("button");
            browser.awaitText("body", "cross-site requests are not allowed");
            assertThat(agent.node().state().lwwMap("m", Codec.STRING).get("k")).isEmpty();
        } finally {
            other.stop(0);
        }
    }

    /** Only the simulator can break a path, so the page gets its reports embedded. */
    @Test
    void theGraphOfHundredsOfNodesNamesSuspicionsAndBrokenPaths(@TempDir Path directory) throws Exception {
        try (SimulatedCluster cluster = SimulatedCluster.of(300, 1)) {
            cluster.settings(i -> Grapevine.builder("node-" + i).tags(Map.of("zone", "zone-" + i % 3)));
            cluster.awaitJoined();
            cluster.dropUdp(7);
            cluster.disconnect(1, 2);
            cluster.crash(50);
            cluster.node(2)
                    .rpc()
                    .method("echo", Codec.STRING, Codec.STRING)
                    .onRequest(request -> request.respond("ok"));
            for (int second = 0; second < 30; second++) {
                cluster.node(1).rpc().method("echo", Codec.STRING, Codec.STRING).request("node-2", "", ofSeconds(5));
                cluster.runFor(ofSeconds(1));
            }
            Management node = ExtensionHost.of(cluster.node(0)).management("a test");
            MembersReport members = node.ask(new ManagementRequest.Members("", new Paging("", 1000)));
            Path file = Files.writeString(
                    directory.resolve("page.html"),
                    Dashboard.standalone(Map.of(
                            "time", Instant.now().toString(),
                            "events", List.of(),
                            "state",
                                    new ServerStatus(
                                            "Grapevine",
                                            "node-0",
                                            "large",
                                            "",
                                            false,
                                            null,
                                            List.of(),
                                            true,
                                            null,
                                            null),
                            "members", members.members(),
                            "management/members", members,
                            "management/history", node.ask(new ManagementRequest.History("")),
                            "management/health", node.ask(new ManagementRequest.Health(true)))));
            page.navigate(file.toUri().toString());
        }
        browser.awaitText("#zones", "zone-2 1 failed, 99 alive");
        browser.awaitText("#findings", "node-50 has failed: it did not answer the probes of node-");
        browser.awaitText("#findings", "From node-1 to node-2: relayed through another node");
        browser.photograph("large");
        browser.awaitText("#findings", "to node-7: UDP is blocked, so it falls back to TCP");

        page.locator("#graph").scrollIntoViewIfNeeded();
        var box = page.locator("#graph").boundingBox();
        var point = (Map<?, ?>) page.evaluate(
                "document.querySelector('.drawing')._cyreg.cy.nodes('[name=\"node-50\"]').renderedPosition()");
        page.mouse()
                .click(
                        box.x + ((Number) point.get("x")).doubleValue(),
                        box.y + ((Number) point.get("y")).doubleValue());
        browser.awaitText("#member-part", "Node node-50");
    }

    private void repair(String within, String button, String plan) {
        page.press(within + " button:has-text('" + button + "')", "Enter");
        confirm(plan);
    }

    private void confirm(String plan) {
        page.waitForSelector("#repair .primary:text-is('Confirm')");
        browser.awaitText("#repair", plan);
        PlaywrightAssertions.assertThat(page.locator("#repair .close")).isFocused();
        List.of("Tab", "Enter").forEach(page.keyboard()::press);
        browser.awaitText("#repair", "Done");
        page.keyboard().press("Enter");
        PlaywrightAssertions.assertThat(page.locator("#repair")).hasCount(0);
    }

    private void photographAll(String origin, String state) {
        PAGES.forEach((path, text) -> {
            page.navigate(origin + "/#/" + path);
            browser.awaitText("main", text);
            PlaywrightAssertions.assertThat(page.getByText("Loading ...")).hasCount(0);
            browser.photograph(state + "-" + (path.isEmpty() ? "overview" : path.replace('/', '-')));
        });
    }
}
