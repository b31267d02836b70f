package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.assertions.LocatorAssertions.ContainsTextOptions;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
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
