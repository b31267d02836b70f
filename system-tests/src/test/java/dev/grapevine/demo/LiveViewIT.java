package dev.grapevine.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.ColorScheme;
import dev.grapevine.inspect.RunningInspector;
import dev.grapevine.system.Chromium;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Follows {@code docs/tutorial-gossip.md} in a real browser. */
@Tag("long")
@Timeout(400)
class LiveViewIT {
    private static final String HAS_PACKETS = """
            () => { const { width, height } = packets; return packets.getContext('2d').getImageData(0, 0, width, height).data.some(Boolean); }""";

    private static void spread(Chromium browser, int nodes) {
        browser.awaitText("#outcome", nodes + " nodes know each other");
        browser.page().click("#rumor");
        browser.page().waitForFunction(HAS_PACKETS);
        browser.awaitText("#outcome", "All " + nodes + " nodes know the rumor");
    }

    @Test
    void aVisitorComparesExchangesAndSeesConcurrentWritesMerge() {
        try (RunningInspector demo = RunningInspector.demo("--nodes=30", "--interval=400ms");
                Chromium browser = new Chromium()) {
            Page page = browser.page();
            List<String> requests = new ArrayList<>();
            page.onRequest(request -> requests.add(request.url()));
            page.navigate(demo.address);
            spread(browser, 30);
            page.check("[value=push]");
            spread(browser, 30);
            page.reload();
            browser.awaitText("#outcome", "All 30 nodes");
            assertThat(page.evaluate("() => runs.closest('.scroll').scrollWidth - runs.closest('.scroll').clientWidth"))
                    .isEqualTo(0);
            assertThat(page.locator("#runs td:first-child").allInnerTexts()).containsExactly("push", "push-pull");
            browser.awaitText("#redundant-part", "29 times for 29 nodes");
            browser.awaitText("#load-part", "packets per round");

            page.click("#cut");
            page.click("#write");
            browser.awaitText("#cart-state", "These writes are concurrent");
            assertThat(page.locator("#cart code").allInnerTexts()).containsExactly("{node-0: 1}", "{node-15: 1}");
            page.click("#cut");
            browser.awaitText("#cart-state", "as siblings");
            page.click("#merge");
            browser.awaitText("#cart-state", "All nodes have the same cart");
            assertThat(page.innerText("#cart")).contains("eggs, milk", "node-15: 1");

            page.fill("#nodes", "300");
            page.fill("#loss", "10");
            spread(browser, 300);
            browser.awaitText("#runs tr:first-child", "10 %");
            assertThat(requests).allMatch(url -> url.startsWith(demo.address));
        }
    }

    @Test
    void theChartsShowNoRumorOfAnEarlierClusterAsTheCurrentOne() {
        try (RunningInspector demo = RunningInspector.demo("--nodes=8", "--interval=300ms");
                Chromium browser = new Chromium()) {
            Page page = browser.page();
            page.navigate(demo.address);
            spread(browser, 8);
            browser.awaitText("#redundant-part", "for 7 nodes");

            page.check("[value=push]");
            browser.awaitText("#outcome", "8 nodes know each other");
            assertThat(page.innerText("#redundant-part")).doesNotContain("for 7 nodes");
            assertThat(page.locator("#runs td:first-child").allInnerTexts()).containsExactly("push-pull");

            spread(browser, 8);
            page.click("#restart");
            browser.awaitText("#outcome", "8 nodes know each other");
            assertThat(page.innerText("#redundant-part")).doesNotContain("for 7 nodes");
            assertThat(page.locator("#runs").count()).isZero();
            page.reload();
            browser.awaitText("#outcome", "8 nodes know each other");
            assertThat(page.locator("#runs").count()).isZero();
        }
    }

    @Test
    void itWorksByKeyboardOnADarkPhoneAndSaysWhenTheDemoHasStopped() {
        try (Chromium browser = new Chromium()) {
            Page page = browser.page();
            try (RunningInspector demo = RunningInspector.demo("--nodes=8", "--interval=300ms")) {
                page.setViewportSize(375, 700);
                page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.DARK));
                page.navigate(demo.address);
                browser.awaitText("#outcome", "8 nodes know each other");

                press(page, "Tab", 9); // four settings, four buttons, and the graph
                press(page, "ArrowRight", 3);
                browser.awaitText("#graph [aria-live]", "node-3");
                press(page, "Shift+Tab", 3);
                press(page, "Enter", 1);
                browser.awaitText("#selected", "node-3 was killed, and is declared failed by 7 nodes");
                press(page, "Tab", 3);
                press(page, "ArrowLeft", 1);
                browser.awaitText("#rumor", "node-2");
                press(page, "Shift+Tab", 4);
                press(page, "Enter", 1);
                browser.awaitText("#outcome", "All 7 nodes know the rumor");

                page.check("[value=pull]");
                browser.awaitText("#outcome", "8 nodes know each other");
                page.click("#cut");
                browser.awaitText("#cut", "Heal");
                page.click("#rumor");
                browser.awaitText("#outcome", "Round");
                for (int node = 0; node < 4; node++) page.request().post(demo.address + "/demo/kill?node=" + node);
                browser.awaitText("#outcome", "The rumor has died");
                assertThat(page.evaluate("document.documentElement.scrollWidth"))
                        .isEqualTo(375);
            }
            browser.awaitText("#problem", "The demo does not respond");
        }
    }

    private static void press(Page page, String key, int times) {
        for (int i = 0; i < times; i++) page.keyboard().press(key);
    }
}
