package dev.grapevine.agent;

import com.microsoft.playwright.Page;
import dev.grapevine.system.Chromium;
import java.nio.file.Path;

/** Takes the screenshots for the docs, of a real cluster in which one run of a job fails and one node is killed. */
public final class DashboardPicture {
    private DashboardPicture() {}

    public static void write(Path directory) {
        try (DashboardScene scene = new DashboardScene(new TestAgents());
                Chromium browser = new Chromium()) {
            Page page = browser.page();
            page.setViewportSize(1200, 545);
            page.navigate(scene.agent.addresses().http() + "/#/jobs");
            page.waitForSelector(".run.passing >> nth=2");
            scene.failsNextRun.set(true);
            page.waitForSelector(".job.is-healthy .run.failed");
            page.screenshot(new Page.ScreenshotOptions().setPath(directory.resolve("dashboard-jobs.png")));

            page.setViewportSize(1200, 1000);
            page.click("nav a:text-is('Overview')");
            page.waitForSelector("#traffic:is([data-samples='12'], [data-samples='13'])");
            scene.node("web-3").kill();
            browser.awaitText("#findings", "web-3 has failed: it did not answer");
            browser.awaitText("#services", "2 of 3");
            page.screenshot(new Page.ScreenshotOptions().setPath(directory.resolve("dashboard.png")));
        }
    }
}
