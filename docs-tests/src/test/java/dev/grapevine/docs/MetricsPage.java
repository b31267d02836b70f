package dev.grapevine.docs;

import static dev.grapevine.docs.Markdown.code;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Metric;
import dev.grapevine.TlsOptions;
import dev.grapevine.micrometer.GrapevineMetrics;
import dev.grapevine.tls.PemTlsProvider;
import dev.grapevine.tls.internal.CertificateAuthority;
import io.micrometer.core.instrument.Meter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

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
                [Monitoring](../how-to/monitoring.md#the-meters) says when they appear, and how their tags are bounded.
                """).table("meter", "in Prometheus", "type", "meaning", "tag");
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        // A simulated node lacks the counters of the sockets.
        try (Grapevine node = Grapevine.builder("a").tls(tls).start()) {
            new GrapevineMetrics(node).bindTo(registry);
            assertThat(registry.get("grapevine.certificate.remaining")
                            .timeGauge()
                            .value(TimeUnit.HOURS))
                    .isBetween(23.0, 24.0);
            for (Metric metric : Metric.values()) {
                List<Meter> meters =
                        List.copyOf(registry.find(metric.meterName()).meters());
                if (!meters.isEmpty()) assertThat(registry.scrape()).contains("\n" + exported(metric));
                page.row(
                        code(metric.meterName()),
                        code(exported(metric)),
                        metric.type().name().toLowerCase(Locale.ROOT).replace('_', ' '),
                        metric.description(),
                        metric.tags().stream()
                                .map(key -> tag(
                                        key,
                                        metric.type() == Metric.Type.TIMER || metric.hasNameTag() ? List.of() : meters))
                                .collect(joining("; ")));
            }
            return page.block("## Without Micrometer")
                    .block(
                            "`node.meters()` serves other libraries. `node.metrics()` returns the totals and gauges of the node as a whole:")
                    .block(node.metrics().keySet().stream()
                            .sorted()
                            .map(Markdown::code)
                            .collect(joining(",\n", "", ".")));
        } finally {
            registry.close();
        }
    }

    private static String exported(Metric metric) {
        return metric.meterName().replace('.', '_')
                + switch (metric.type()) {
                    case COUNTER -> "_total";
                    case GAUGE -> "";
                    case RATIO -> "_ratio";
                    case TIME_GAUGE, TIMER -> "_seconds";
                };
    }

    private static String tag(String key, List<Meter> meters) {
        return code(key)
                + meters.stream()
                        .map(meter -> code(String.valueOf(meter.getId().getTag(key))))
                        .distinct()
                        .sorted()
                        .collect(joining(", ", meters.isEmpty() ? "" : ": ", ""));
    }
}
