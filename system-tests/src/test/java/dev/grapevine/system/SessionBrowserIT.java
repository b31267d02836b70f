package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.Cookie;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A user in Chromium, and three processes in network namespaces. */
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class SessionBrowserIT {
    private static final List<Integer> HOSTS = List.of(1, 2, 3);

    private final TestNetwork network = new TestNetwork();
    private final Map<Integer, SpringProcess> instances = new TreeMap<>();
    private List<String> java;

    @AfterEach
    void stopAll() throws IOException {
        instances.values().forEach(SpringProcess::close);
        network.close();
    }

    @ParameterizedTest
    @EnumSource
    void aUserStaysLoggedInThroughRestartsAndCrashesAndLoggedOutAfterAPartition(
            SpringBuild.Release release, @TempDir Path directory) throws Exception {
        java = SpringBuild.sessions(directory, release, "")
                .withGrapevine()
                .compile("Portal")
                .command("Portal");
        for (int host : HOSTS) start(host);
        instances.values().forEach(SpringProcess::awaitReady);
        try (Chromium browser = new Chromium()) {
            Page page = browser.page();
            page.navigate(url(1));
            page.fill("#username", "ann");
            page.fill("#password", "secret");
            page.click("button");
            browser.awaitText("h1", "Hello ann");
            Cookie cookie = page.context().cookies().getFirst();
            HOSTS.forEach(host -> give(page, cookie, host));
            assertOnAll(page, "Hello ann");

            for (int host : HOSTS) {
                instances.remove(host).stopGracefully();
                assertOnAll(page, "Hello ann");
                start(host).awaitReady();
                assertOnAll(page, "Hello ann");
            }

            page.navigate(url(2) + "do?steps=set:cart:tea");
            instances.remove(2).close();
            assertOnAll(page, "Hello ann");
            assertThat(page.navigate(url(3) + "do?steps=get:cart,set:cart:more").text())
                    .isEqualTo("tea");
            start(2).awaitReady();
            assertOnAll(page, "Hello ann");

            network.cut(List.of(3), List.of(1, 2));
            page.navigate(url(3));
            page.click("button");
            browser.awaitText("body", "You have been signed out");
            assertThat(page.navigate(url(1) + "do?steps=get:cart,set:cart:coffee")
                            .text())
                    .as("the other side still has the session")
                    .isEqualTo("more");
            network.heal(List.of(3), List.of(1, 2));

            await().atMost(Duration.ofMinutes(1))
                    .pollInSameThread()
                    .until(() ->
                            page.navigate(url(1) + "do?steps=exists").text().equals("ended"));
            for (int host : HOSTS) {
                give(page, cookie, host);
                page.navigate(url(host));
                browser.awaitText("body", "Please sign in");
            }
        }
    }

    /** Behind a load balancer the instances would have one address, and so one cookie. */
    private void give(Page page, Cookie cookie, int host) {
        page.context().addCookies(List.of(new Cookie(cookie.name, cookie.value).setUrl(url(host))));
    }

    private void assertOnAll(Page page, String text) {
        for (int host : instances.keySet())
            assertThat(page.navigate(url(host)).text()).as("host " + host).contains(text);
    }

    private String url(int host) {
        return "http://" + network.address(host) + ":8080/";
    }

    private SpringProcess start(int host) throws IOException {
        List<String> command = new ArrayList<>(network.on(host));
        command.addAll(java);
        command.addAll(List.of(
                "--spring.application.name=portal",
                "--spring.security.user.name=ann",
                "--spring.security.user.password=secret",
                "--grapevine.encryption-key=" + Base64.getEncoder().encodeToString(new byte[32]),
                "--grapevine.bind=" + network.address(host) + ":7946",
                "--grapevine.seeds="
                        + HOSTS.stream()
                                .map(seed -> network.address(seed) + ":7946")
                                .collect(Collectors.joining(","))));
        instances.put(host, new SpringProcess(new ChildProcess(new ProcessBuilder(command)), 8080));
        return instances.get(host);
    }
}
