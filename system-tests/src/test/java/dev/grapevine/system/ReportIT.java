package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cli.Main;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Opens the HTML reports in a real browser, where every chart must become a canvas without a script error. */
@Timeout(180)
class ReportIT {
    @TempDir
    Path directory;

    @Test
    void aBrowserDrawsEveryChart() throws IOException {
        Path scenario = Files.writeString(directory.resolve("small.conf"), """
                name = small
                nodes = 20
                duration = 20s
                faults = [{ kind = power-off, at = 8s, hosts = 2 }]
                """);
        try (Chromium browser = new Chromium()) {
            assertCharts(browser, 3, "sim", "epidemic", "--nodes=2000", "--runs=40");
            assertCharts(browser, 6, "sim", "run", scenario.toString());
            assertLanes(browser, "no owner", "sim", "run", "failover");
        }
    }

    private void open(Chromium browser, String... args) {
        Path report = directory.resolve(args[1] + ".html");
        String[] commandLine =
                Stream.concat(Stream.of(args), Stream.of("--report=" + report)).toArray(String[]::new);
        StringWriter errors = new StringWriter();
        Main.run(new PrintWriter(new StringWriter()), new PrintWriter(errors), commandLine);
        assertThat(errors.toString()).isEmpty();

        browser.page().navigate(report.toUri().toString());
    }

    private void assertLanes(Chromium browser, String lane, String... args) {
        open(browser, args);
        assertThat(browser.page().locator(".drawing svg text").allTextContents())
                .contains(lane);
        browser.page().evaluate("dispatchEvent(new Event('resize'))");
    }

    private void assertCharts(Chromium browser, int expected, String... args) {
        open(browser, args);
        assertThat(browser.page().locator(".drawing canvas").count()).isEqualTo(expected);
        assertThat(browser.page().locator(".u-legend").count()).isPositive();
        assertThat(browser.page().locator("output").first().innerText()).endsWith("reached");
    }
}
