package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.assertions.LocatorAssertions.ContainsTextOptions;
import com.microsoft.playwright.assertions.LocatorAssertions.HasCSSOptions;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.ColorScheme;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** A Playwright page in the system's Chromium. Skips the test if Chromium is not installed, except in CI. */
public final class Chromium implements AutoCloseable {
    /** The colors of the pages' light theme. */
    public static final String GREEN = "rgb(26, 127, 55)";

    public static final String AMBER = "rgb(184, 92, 0)";
    public static final String RED = "rgb(201, 42, 42)";

    private static final double TIMEOUT_MILLIS = 60_000;

    private final Playwright playwright;
    private final Page page;
    private final List<String> scriptErrors = new ArrayList<>();

    public Chromium() {
        Optional<Path> executable = Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .flatMap(directory -> Stream.of("chromium", "chromium-browser", "google-chrome")
                        .map(name -> Path.of(directory, name)))
                .filter(Files::isExecutable)
                .findFirst();
        Prerequisites.require(executable.isPresent(), "chromium is not on the PATH; ./verify --all installs it");
        playwright = Playwright.create(
                new Playwright.CreateOptions().setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")));
        try {
            page = playwright
                    .chromium()
                    .launch(new BrowserType.LaunchOptions().setExecutablePath(executable.orElseThrow()))
                    .newPage();
        } catch (RuntimeException e) {
            playwright.close();
            throw e;
        }
        page.setDefaultTimeout(TIMEOUT_MILLIS);
        page.onPageError(scriptErrors::add);
    }

    public Page page() {
        return page;
    }

    /** Waits until the visible text of an element contains {@code expected}. */
    public void awaitText(String selector, String expected) {
        PlaywrightAssertions.assertThat(page.locator(selector))
                .containsText(
                        expected,
                        new ContainsTextOptions().setUseInnerText(true).setTimeout(TIMEOUT_MILLIS));
    }

    /** Waits until a CSS property of an element has this color. */
    public void awaitColor(String selector, String property, String color) {
        PlaywrightAssertions.assertThat(page.locator(selector))
                .hasCSS(property, color, new HasCSSOptions().setTimeout(TIMEOUT_MILLIS));
    }

    /** Saves the page in {@code target/screenshots}, dark on a phone and light on a desk, and checks that it needs no scrolling sideways. */
    public void photograph(String name) {
        for (int width : List.of(375, 1280)) {
            page.setViewportSize(width, 700);
            page.emulateMedia(
                    new Page.EmulateMediaOptions().setColorScheme(width == 375 ? ColorScheme.DARK : ColorScheme.LIGHT));
            page.evaluate("new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))");
            page.screenshot(new Page.ScreenshotOptions()
                    .setFullPage(true)
                    .setPath(Path.of("target/screenshots", name + "-" + width + ".png")));
            assertThat(page.evaluate("document.documentElement.scrollWidth"))
                    .as(name)
                    .isEqualTo(width);
        }
    }

    /** Returns the ids of the visible sections. */
    public List<String> sections() {
        return page.locator("section:not([hidden])").all().stream()
                .map(section -> section.getAttribute("id"))
                .toList();
    }

    /** Closes the browser, and fails the test if a script threw an uncaught error. */
    @Override
    public void close() {
        playwright.close();
        assertThat(scriptErrors).as("uncaught errors in the page").isEmpty();
    }
}
