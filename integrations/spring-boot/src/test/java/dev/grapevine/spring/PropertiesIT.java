package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import dev.grapevine.SeedProvider;
import dev.grapevine.Service;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.mock.env.MockEnvironment;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

class PropertiesIT {
    private final ApplicationContextRunner application =
            new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(GrapevineAutoConfiguration.class));

    @Test
    void everyBuilderSettingIsAPropertyWithADescription() throws IOException {
        Map<String, String> descriptions = new HashMap<>();
        File metadata = new File("target/classes/META-INF/spring-configuration-metadata.json");
        for (JsonNode property : new ObjectMapper().readTree(metadata).get("properties"))
            descriptions.put(
                    property.get("name").asString(),
                    property.path("description").asString());
        List<String> settings = Arrays.stream(Grapevine.Builder.class.getMethods())
                .filter(method -> method.getReturnType() == Grapevine.Builder.class)
                .map(Method::getName)
                .map(name -> name.equals("tls") ? "tls.bundle" : name)
                .filter(name ->
                        !name.matches("seedProvider|arbiter|backingStore")) // beans, or a group of properties for each
                .map(name -> "grapevine." + name.replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT))
                .toList();
        assertThat(descriptions.keySet()).containsAll(settings);
        MockEnvironment all = new MockEnvironment();
        descriptions.keySet().forEach(name -> all.setProperty(name, ""));
        assertThat(UnknownPropertyCheck.find(all)).isEmpty();
        assertThat(descriptions)
                .allSatisfy((name, text) -> assertThat(text).as(name).isNotBlank());
    }

    /** A property that is rejected has also reached the builder. */
    @ParameterizedTest
    @CsvSource({
        "name=",
        "cluster=",
        "bind=nowhere",
        "advertise=a b",
        "seeds=a:b:c",
        "seeds=portless",
        "tags.weight=heavy",
        "probe-interval=0",
        "suspicion-timeout=-1s",
        "phi-accrual=0",
        "reap-failed-after=0",
        "cold-start-timeout=0",
        "fanout=99",
        "tls.allow=CN=a",
        "tls.deny-file=no-bundle",
        "tls.ca-overlap=-1s",
        "gossip-interval=0",
        "max-packet-bytes=1",
        "encryption-key=secret",
        "encryption-mode=accept",
        "fsync-interval=-1s",
        "drain-timeout=0",
        "record-max-bytes=2MB",
        "heap-bytes=0",
        "quotas.reports=0",
        "topic-buffer-bytes=1KB",
        "state-bytes-per-second=1",
        "executor=missing",
        "initial-sync-timeout=0",
        "registration.port=70000",
        "registration.deregistration-delay=-1s",
        "registration.health-check-interval=-1s"
    })
    void aBadPropertyNamesItself(String property) {
        application.withPropertyValues("grapevine." + property).run(context -> {
            assertThat(context).hasFailed();
            assertThat(new InvalidPropertyException.Analyzer().analyze(context.getStartupFailure()))
                    .extracting(FailureAnalysis::getDescription)
                    .asString()
                    .contains("grapevine." + property.split("=|\\.weight")[0])
                    .doesNotContain("secret");
        });
    }

    @Test
    void settingsThatConflictAreBothNamed(@TempDir Path folder) {
        application
                .withPropertyValues("grapevine.partial-view=true", "grapevine.data-directory=" + folder)
                .run(context -> assertThat(context.getStartupFailure())
                        .hasMessageContaining(
                                "grapevine.partial-view cannot be combined with grapevine.data-directory"));
    }

    @Test
    void theExecutorIsABeanAndTheRecordingADirectory(@TempDir Path folder) {
        AtomicInteger tasks = new AtomicInteger();
        application
                .withBean("listeners", Executor.class, () -> task -> {
                    tasks.incrementAndGet();
                    Thread.startVirtualThread(task);
                })
                .withPropertyValues(
                        "grapevine.executor=listeners", "grapevine.record=" + folder, "grapevine.record-max-bytes=2MB")
                .run(context -> {
                    Grapevine node = context.getBean(Grapevine.class);
                    node.services().onChange(name -> {});
                    node.services().register(Service.named("web"));
                    await().until(() -> tasks.get() > 0);
                });
        assertThat(folder).isNotEmptyDirectory();
    }

    @Test
    void seedProvidersAreBeans() {
        try (Grapevine peer = Grapevine.start("peer")) {
            application
                    .withBean(SeedProvider.class, () -> node -> List.of("127.0.0.1:" + peer.port()))
                    .run(context -> context.getBean(Grapevine.class).awaitMembers(2));
        }
    }

    @Test
    void theKeyIsNotPrinted() {
        String key = "01".repeat(32);
        application
                .withPropertyValues("grapevine.encryption-key=" + key)
                .run(context -> assertThat(
                                context.getBean(GrapevineProperties.class).toString())
                        .doesNotContain(key));
    }

    @Test
    void misspelledPropertiesAreFound() {
        MockEnvironment environment = new MockEnvironment();
        for (String name : List.of(
                "seed",
                "seeds[0]",
                "tags.a.b",
                "quotas[a/b]",
                "probeInterval",
                "coordination.rate-limits.api.permits",
                "coordination.rate-limits.api.fail-closed")) environment.setProperty("grapevine." + name, "1");

        assertThat(UnknownPropertyCheck.find(environment))
                .containsExactlyInAnyOrder("grapevine.seed", "grapevine.coordination.rate-limits.api.fail-closed");
    }

    @Test
    void aPeriodWithoutAUnitIsInSeconds() {
        MockEnvironment environment = new MockEnvironment().withProperty("limit.period", "60");
        assertThat(Binder.get(environment)
                        .bind("limit", CoordinationProperties.Limit.class)
                        .get()
                        .period())
                .hasMinutes(1);
    }
}
