package dev.grapevine.figures;

import com.microsoft.playwright.Page;
import dev.grapevine.inspect.RunningInspector;
import dev.grapevine.system.Chromium;
import java.nio.file.Path;

/** Takes the README's screenshot of the live view: a rumor halfway by push, after one by push-pull. */
final class DemoPicture {
    private DemoPicture() {}

    static void write(Path file) {
        try (RunningInspector demo = RunningInspector.demo();
                Chromium browser = new Chromium()) {
            Page page = browser.page();
            page.setViewportSize(1300, 890);
            page.navigate(demo.address);
            browser.awaitText("#outcome", "know each other");
            page.click("#rumor");
            browser.awaitText("#outcome", "All 100");
            page.check("[value=push]");
            browser.awaitText("#outcome", "know each other");
            browser.awaitText("#load-part", "packets per round");
            page.click("#rumor");
            page.waitForFunction("() => outcome.innerText.match(/(\\d+) of/)?.[1] >= 35");
            page.screenshot(new Page.ScreenshotOptions().setPath(file));
        }
    }
}
