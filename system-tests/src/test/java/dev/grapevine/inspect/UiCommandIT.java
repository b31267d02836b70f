package dev.grapevine.inspect;

import static dev.grapevine.system.Chromium.AMBER;
import static dev.grapevine.system.Chromium.GREEN;
import static dev.grapevine.system.Chromium.RED;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Page;
import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.Service;
import dev.grapevine.TlsOptions;
import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.Main;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.Schedule;
import dev.grapevine.system.Chromium;
import dev.grapevine.tls.PemTlsProvider;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code grapevine ui} for a cluster of embedded nodes, in a real browser. */
@Timeout(240)
class UiCommandIT {
    private static final String KEY = Base64.getEncoder().encodeToString(new byte[32]);

    @TempDir
    Path directory;

    private final List<Grapevine> pods = new ArrayList<>();
    private final StringWriter err = new StringWriter();

    @AfterEach
    void stop() {
        pods.forEach(Grapevine::kill);
    }

    private Grapevine pod(String name) {
        Grapevine.Builder builder = Grapevine.builder(name).encryptionKey(KEY);
        for (Grapevine seed : pods)
            if (!seed.isClosed()) builder.seeds(seed.address().toString());
        Grapevine pod = builder.start();
        pods.add(pod);
        pod.initialSync(Duration.ofMinutes(1)).join();
        pod.ring("jobs", RingOptions.exclusive(3));
        pod.services()
                .register(Service.named("orders").port(8080).metadata(Map.of("team", "shop")))
                .join();
        return pod;
    }

    private String keyOption() throws IOException {
        return "--key-file=" + Files.writeString(directory.resolve("key"), KEY);
    }

    private int run(String... arguments) {
        return Main.run(new PrintWriter(new StringWriter()), new PrintWriter(err), arguments);
    }

    @Test
    @Tag("long")
    void itFollowsAClusterThroughFailuresWithoutJoiningIt() throws Exception {
        Grapevine a = pod("orders-a");
        Grapevine b = pod("orders-b");
        Grapevine c = pod("orders-c");
        try (RunningInspector ui = RunningInspector.ui(a.address().toString(), keyOption());
                Chromium browser = new Chromium()) {
            Page page = browser.page();
            page.navigate(ui.address + "/#/rings");
            browser.awaitText("#ring-0-part", "3 of 3 voters alive");
            page.fill(".lookup input", "report");
            page.press(".lookup input", "Enter");
            browser.awaitText(".owner", "owns report with the fencing token");
            page.click("nav a:text-is('Overview')");
            browser.awaitText("#reasons-part", "3 nodes report no problem");
            assertThat(a.members()).hasSize(3);

            a.kill();
            b.kill();
            browser.awaitText("#source", "orders-c");
            browser.awaitText("#services", "1 of 3");
            Grapevine d = pod("orders-d");
            Grapevine e = pod("orders-e");
            browser.awaitText("#summary", "3 alive, 2 replaced");
            browser.awaitText("#services", "3 of 3");
            browser.awaitText("#problems", "ring jobs: no node may do its work");
            browser.awaitText("#health", "Ring jobs stopped"); // a ring needs proof that its voters are gone
            browser.awaitText(".reason:has-text('RING_UNAVAILABLE') .command", "grapevine ");
            page.click("#services a");
            browser.awaitText("#replaced", "orders-a, orders-b");
            page.click(".instance summary");
            browser.awaitText("#instances", "team=shop");

            List.of(c, d, e).forEach(Grapevine::kill);
            browser.awaitText("#error", "This is the last known state");
            assertThat(page.locator(".passing").count())
                    .isPositive()
                    .isEqualTo(page.locator(".stale .passing").count());
        }
    }

    private Grapevine withFailingJob(String name, String address) {
        Grapevine.Builder builder = Grapevine.builder(name).bind(address).allowManagementWrites();
        for (Grapevine seed : pods)
            if (!seed.isClosed()) builder.seeds(seed.address().toString());
        Grapevine node = builder.start();
        pods.add(node);
        Coordination.open(node, "reports", RingOptions.exclusive(3))
                .jobs()
                .schedule("export", Schedule.fixedRate(Duration.ofSeconds(2)), run -> {
                    throw new IllegalStateException("the database is down");
                });
        return node;
    }

    /** Waits until the graph draws exactly these nodes, each as its name, its status and its note. */
    private static void awaitGraph(Page page, String expected) {
        page.waitForFunction("""
                expected => expected === document.querySelector('.drawing')?._cyreg?.cy.nodes('[name]')
                    .map(node => node.data('title')).sort().join('; ')""", expected);
    }

    @Test
    @Tag("long")
    void anOutageShowsWhichNodeAnswersWhatHasStoppedAndWhatHappened() {
        Grapevine a = withFailingJob("a", "127.0.0.1:0");
        Grapevine b = withFailingJob("b", "127.0.0.1:0");
        Grapevine c = withFailingJob("c", "127.0.0.1:0");
        String address = b.address().toString();
        try (RunningInspector ui = RunningInspector.ui(address);
                Chromium browser = new Chromium()) {
            Page page = browser.page();
            page.navigate(ui.address);
            browser.awaitText(".reason:has-text('JOB_FAILING')", "docs/how-to/runbook.md");
            browser.awaitColor("#health", "border-left-color", RED);
            awaitGraph(page, "a, healthy; b, healthy; c, healthy");
            assertThat(page.locator("#members .status").allInnerTexts()).containsOnly("alive");
            assertThat(page.locator("main p > .status.healthy").count())
                    .as("all-clears")
                    .isZero();
            browser.photograph("outage-job");

            a.kill();
            awaitGraph(page, "a, failed; b, healthy; c, healthy");
            c.kill();
            browser.awaitText("#error", "No node has responded to b");
            browser.awaitText("#health", "Group reports stopped");
            browser.awaitColor("#health", "border-left-color", RED);
            awaitGraph(
                    page,
                    "a, failed, and work has stopped, unreachable; b, has a fault of its own, answers;"
                            + " c, failed, and work has stopped, unreachable");
            browser.awaitColor("#members .alive", "color", GREEN);
            assertThat(page.locator(".reason h3 .status").allInnerTexts())
                    .containsSubsequence("Isolated", "Ring unavailable", "Job failing");
            browser.awaitText("#reasons-part .terms", "quorum: the number of nodes");
            browser.photograph("outage-isolated");
            page.click("#members a:text-is('a')");
            browser.awaitText("#why-part .terms", "probe: a small message");
            browser.photograph("outage-node");
            page.click("nav a:text-is('Jobs')");
            page.click(".job .why a");
            browser.awaitText(".terms", "voter: a node that has a say");
            browser.photograph("outage-ring");

            assertThat(run("force-leave", "a", "c", "--force", "--addr=" + address))
                    .as(err::toString)
                    .isEqualTo(ExitCode.OK);
            page.click("nav a:text-is('Overview')");
            awaitGraph(page, "b, healthy");
            browser.awaitText("#problems", "group reports: no node may do its work");
            assertThat(page.locator("main p > .status.healthy").count())
                    .as("all-clears")
                    .isZero();
            browser.photograph("outage-removed");

            Grapevine d = withFailingJob("d", "127.0.0.1:0");
            page.click("nav a:text-is('Events')");
            browser.awaitText("#events", "d joined");
            List.of(b, d).forEach(Grapevine::kill);
            browser.awaitText("#events", "contact lost");
            withFailingJob("b", address);
            for (String event : List.of("contact regained", "b restarted", "d vanished"))
                browser.awaitText("#events", event);
            browser.awaitColor("#events .vanished", "color", AMBER);
            browser.photograph("outage-events");
        }
    }

    @Test
    void theDashboardOfAnEncryptedClusterNeedsAToken() throws Exception {
        String address = pod("orders-a").address().toString();
        try (RunningInspector ui = RunningInspector.ui(address, keyOption())) {
            ui.await("/v1/management/state", "missing or invalid token");
        }

        assertThat(run("ui", address, keyOption(), "--http=0.0.0.0:0")).isEqualTo(ExitCode.USAGE);
        assertThat(run("ui", address)).isEqualTo(ExitCode.FAILED);
        assertThat(err.toString()).contains("GRAPEVINE_HTTP_CERTIFICATE", "requires the cluster's key");
    }

    @Test
    void itCarriesOnThroughAnotherMemberAndSaysWhenNoneAnswers() {
        try (Grapevine a = Grapevine.start("a");
                Grapevine b =
                        Grapevine.builder("b").seeds(a.address().toString()).start();
                RunningInspector ui = RunningInspector.ui(a.address().toString())) {
            b.services().register(Service.named("web")).join();
            ui.await("/v1/summary", "web");
            a.leave().join();
            ui.await("/v1/state", "\"source\":\"b\"");
            b.kill();
            ui.await("/v1/state", "This is the last known state");
        }
    }

    @Test
    void aCertificateWorksInPlaceOfAKey() {
        run("tls", "ca", "--dir=" + directory);
        run("tls", "issue", "a", "--dir=" + directory);
        Path ca = directory.resolve("ca.pem");
        Path certificate = directory.resolve("a.pem");
        Path key = directory.resolve("a.key");
        try (Grapevine a = Grapevine.builder("a")
                        .tls(TlsOptions.of(new PemTlsProvider(ca, certificate, key)))
                        .start();
                RunningInspector ui = RunningInspector.ui(
                        a.address().toString(), "--tls-ca=" + ca, "--tls-cert=" + certificate, "--tls-key=" + key)) {
            String token = URI.create(ui.address).getUserInfo().substring("ui:".length());
            ui.await("/v1/management/health?token=" + token, "HEALTHY");
        }
    }
}
