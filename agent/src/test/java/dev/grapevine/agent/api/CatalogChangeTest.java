package dev.grapevine.agent.api;

import static dev.grapevine.Service.Health.CRITICAL;
import static dev.grapevine.Service.Health.PASSING;
import static dev.grapevine.Service.Health.WARNING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.catalog.Host;
import dev.grapevine.agent.catalog.Instance;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class CatalogChangeTest {
    private static final Check DISK_FULL = new Check("disk", "disk", CRITICAL, "99% full");

    private static Host host(String name, Check... checks) {
        return new Host(name, List.of("10.0.0.1"), Map.of(), List.of(checks), null, "", Map.of());
    }

    private static Instance web(Health health, String output, Check... more) {
        Service service = Service.named("web").with(new Check("http", "http", health, output));
        for (Check check : more) service = service.with(check);
        return new Instance(host("a2"), service);
    }

    private static String text(CatalogChange change) {
        return change.subject() + ": " + change.message();
    }

    private static String change(@Nullable Instance before, @Nullable Instance after) {
        return CatalogChange.ofInstance(before, after)
                .map(CatalogChangeTest::text)
                .orElse("");
    }

    @Test
    void saysWhatChangedInAnInstance() {
        Instance passing = web(PASSING, "ok");
        Instance critical = web(CRITICAL, "HTTP 503");
        assertThat(change(null, passing)).isEqualTo("web on a2: registered, passing");
        assertThat(change(passing, null)).isEqualTo("web on a2: deregistered");
        assertThat(change(passing, critical)).isEqualTo("web on a2: passing to critical, HTTP 503");
        assertThat(change(critical, web(WARNING, "slow\nbody"))).isEqualTo("web on a2: critical to warning, slow ...");
        assertThat(change(critical, web(CRITICAL, "HTTP 500"))).isEmpty();
        assertThat(change(critical, web(CRITICAL, "HTTP 503", DISK_FULL)))
                .isEqualTo("web on a2: check 'disk' added, critical, 99% full");
        assertThat(change(passing, new Instance(host("a2", DISK_FULL), passing.service())))
                .isEqualTo("web on a2: passing to critical, its host: 99% full");
        assertThat(change(passing, new Instance(host("a2"), passing.service().port(81))))
                .isEqualTo("web on a2: port from '0' to '81'");
    }

    @Test
    void reportsMaintenanceEvenIfTheHealthStaysCritical() {
        Instance maintained = web(CRITICAL, "", new Check("_service_maintenance:web", "", CRITICAL, "upgrade"));
        assertThat(change(web(CRITICAL, ""), maintained)).isEqualTo("web on a2: maintenance began, upgrade");
        assertThat(change(maintained, web(CRITICAL, ""))).isEqualTo("web on a2: maintenance ended");
    }

    @Test
    void saysWhatChangedInAHost() {
        Host healthy = host("db", new Check("disk", "disk", PASSING, ""));
        assertThat(CatalogChange.ofHost(healthy, host("db", DISK_FULL)).map(CatalogChangeTest::text))
                .contains("db: check 'disk' passing to critical, 99% full");
        assertThat(CatalogChange.ofHost(healthy, healthy)).isEmpty();
    }

    @Test
    void summarizesABurst() {
        assertThat(failures(2, i -> "a", i -> "s" + i)).hasSize(2);
        assertThat(failures(1_000, i -> "a", i -> "s" + i))
                .containsExactly("1000 instances on a: passing to critical, its host: 99% full");
        assertThat(failures(1_000, i -> "h" + i, i -> "web"))
                .singleElement()
                .asString()
                .startsWith("1000 instances of web:");
        assertThat(failures(1_000, i -> "h" + i / 10, i -> "s" + i % 10))
                .singleElement()
                .asString()
                .startsWith("1000 instances:");
    }

    private static List<String> failures(int count, IntFunction<String> hosts, IntFunction<String> services) {
        List<CatalogChange> changes = IntStream.range(0, count)
                .mapToObj(i -> {
                    Service service = Service.named(services.apply(i));
                    return CatalogChange.ofInstance(
                                    new Instance(host(hosts.apply(i)), service),
                                    new Instance(host(hosts.apply(i), DISK_FULL), service))
                            .orElseThrow();
                })
                .toList();
        return CatalogChange.summarized(changes).stream()
                .map(CatalogChangeTest::text)
                .toList();
    }
}
