package dev.grapevine.docs;

import static dev.grapevine.docs.Markdown.code;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.TlsOptions;
import dev.grapevine.micrometer.GrapevineMetrics;
import dev.grapevine.tls.PemTlsProvider;
import dev.grapevine.tls.internal.CertificateAuthority;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tag;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Lists the meters that a node registers. */
final class MetricsPage {
    private MetricsPage() {}

    static Markdown render(Path scratch) throws IOException, GeneralSecurityException {
        CertificateAuthority ca = new CertificateAuthority(scratch);
        Instant notAfter = Instant.now().plus(Duration.ofDays(1));
        ca.create(notAfter.plus(Duration.ofDays(1)));
        ca.issue("a", List.of(), notAfter);
        TlsOptions tls = TlsOptions.of(
                new PemTlsProvider(ca.certificate(CertificateAuthority.CA), ca.certificate("a"), ca.privateKey("a")));
        Markdown page =
                new Markdown().block("# Metrics").block("""
                `new GrapevineMetrics(node).bindTo(registry)`, from `grapevine-micrometer`, registers these meters, and so does the
                [Spring Boot starter](../how-to/spring.md#actuator). The [agent](../how-to/agent.md) serves them at
                `/v1/agent/metrics?format=prometheus`. Each also has the tag `node`.
                """).table("meter", "in Prometheus", "type", "meaning", "tag");
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        // A simulated node lacks the counters of the sockets.
        try (Grapevine node = Grapevine.builder("a").tls(tls).start()) {
            new GrapevineMetrics(node).bindTo(registry);
            assertThat(registry.get("grapevine.certificate.remaining")
                            .timeGauge()
                            .value(TimeUnit.HOURS))
                    .isBetween(23.0, 24.0);
            String scrape = registry.scrape();
            registry.getMeters().stream()
                    .map(Meter::getId)
                    .collect(groupingBy(Meter.Id::getName, TreeMap::new, Collectors.toList()))
                    .forEach((name, ids) -> {
                        Meter.Id id = ids.getFirst();
                        String exported = id.getConventionName(registry.config().namingConvention())
                                + (id.getType() == Meter.Type.COUNTER ? "_total" : "");
                        assertThat(scrape).contains("\n" + exported + "{");
                        assertThat(id.getDescription())
                                .as("the description of %s", name)
                                .isNotBlank();
                        page.row(
                                code(name),
                                code(exported),
                                id.getType().name().toLowerCase(Locale.ROOT),
                                id.getDescription(),
                                tags(ids));
                    });
            return page.block("## Without Micrometer")
                    .block("`node.metrics()` returns the values under these names:")
                    .block(node.metrics().keySet().stream()
                            .sorted()
                            .map(Markdown::code)
                            .collect(joining(",\n", "", ".")));
        } finally {
            registry.close();
        }
    }

    private static String tags(List<Meter.Id> ids) {
        List<Tag> tags = ids.stream()
                .flatMap(id -> id.getTags().stream())
                .filter(tag -> !tag.getKey().equals("node"))
                .toList();
        if (tags.isEmpty()) return "";
        return code(tags.getFirst().getKey()) + ": "
                + tags.stream().map(tag -> code(tag.getValue())).sorted().collect(joining(", "));
    }
}
