package dev.grapevine.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Page;
import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.Service;
import dev.grapevine.TlsOptions;
import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.Main;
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
            browser.awaitText("#problems-part", "all checks are passing");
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
