package dev.grapevine.agent;

import com.microsoft.playwright.Page;
import dev.grapevine.system.Chromium;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Takes the screenshot for the docs: three real agents, one failing check and one killed agent. */
public final class DashboardPicture {
    private DashboardPicture() {}

    public static void write(Path file) throws IOException, InterruptedException {
        TestAgents agents = new TestAgents();
        try (Chromium browser = new Chromium();
                Agent a = agents.startReady("a", Map.of());
                Agent b = agents.startReady("b", Map.of());
                Agent c = agents.startReady("c", Map.of())) {
            for (Agent agent : List.of(a, b, c)) register(agents, agent, "web", "v2");
            register(agents, a, "postgres", "primary");
            register(agents, b, "cache", "sessions");
            Page page = browser.page();
            page.setViewportSize(1200, 820);
            page.navigate(a.addresses().http() + "/ui");
            browser.awaitText("#services", "3 of 3");
            browser.awaitText("#services", "cache");

            agents.put(b, "/v1/agent/check/update/service:web", "{'Status': 'critical', 'Output': 'HTTP 503'}");
            browser.awaitText("#problems", "HTTP 503");
            c.node().kill();
            browser.awaitText("#problems", "c: the member has failed");
            browser.awaitText("#events", "its host has failed");
            page.screenshot(new Page.ScreenshotOptions().setPath(file));
        }
    }

    private static void register(TestAgents agents, Agent agent, String name, String tag)
            throws IOException, InterruptedException {
        agents.put(
                agent,
                "/v1/agent/service/register",
                "{'Name': '%s', 'Tags': ['%s'], 'Check': {'TTL': '1h', 'Status': 'passing'}}".formatted(name, tag));
    }
}
