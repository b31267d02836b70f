package dev.grapevine.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Requests every link to another site: {@code scripts/docs external-links}. */
@Tag("long")
@EnabledIfSystemProperty(named = "grapevine.internet", matches = "true", disabledReason = "needs the internet")
class ExternalLinksIT {
    static List<Link> links() {
        return Page.ALL.stream()
                .flatMap(Page::links)
                .filter(link -> link.destination().matches("https?://(?!localhost|127\\.0\\.0\\.1).*"))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("links")
    void theTargetExists(Link link) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(link.destination()))
                .timeout(Duration.ofSeconds(30))
                .build();
        try (HttpClient client = HttpClient.newBuilder()
                .followRedirects(HttpClient.Redirect.ALWAYS)
                .build()) {
            // Publishers of papers answer programs with 403 or 429, which says nothing about the link.
            assertThat(client.send(request, BodyHandlers.discarding()).statusCode())
                    .as(link.toString())
                    .isIn(200, 202, 403, 429);
        }
    }
}
