package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.aot.hint.predicate.RuntimeHintsPredicates.reflection;
import static org.springframework.aot.hint.predicate.RuntimeHintsPredicates.resource;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import dev.grapevine.Topic;
import dev.grapevine.management.RingsReport;
import dev.grapevine.transport.TransportMode;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aot.generate.DefaultGenerationContext;
import org.springframework.aot.generate.GeneratedFiles;
import org.springframework.aot.generate.InMemoryGeneratedFiles;
import org.springframework.aot.generate.NameGenerator;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.health.actuate.endpoint.CompositeHealthDescriptor;
import org.springframework.boot.health.actuate.endpoint.HealthEndpoint;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.aot.ApplicationContextAotGenerator;
import org.springframework.javapoet.ClassName;
import tools.jackson.databind.ObjectMapper;

/** Processes an application ahead of time, as Spring Boot's build plugins do. {@code SpringCloudIT} also runs one. */
@Tag("slow")
class RuntimeHintsTest {
    private static final InMemoryGeneratedFiles FILES = new InMemoryGeneratedFiles();
    private static final RuntimeHints HINTS = process();

    record Address(String city) {}

    sealed interface Payment {}

    record Card(String number) implements Payment {}

    @JsonSubTypes(@JsonSubTypes.Type(Percent.class))
    interface Discount {}

    record Percent(int value) implements Discount {}

    record Order(Address address, List<Payment> payments, Discount discount) {}

    record Refund(long cents) {}

    record Account(String id) {}

    record Tree<T extends Comparable<T>>(T value, List<Tree<T>> children) {}

    static class Listener<T> {
        @GrapevineListener("refunds")
        void onValue(T value) {}
    }

    static class Shop extends Listener<Refund> {
        @GrapevineJob(name = "invoices", fixedRate = "1h")
        void sendInvoices() {}

        @GrapevineListener("orders")
        void onOrders(Topic.Message<List<Order>> orders) {}

        @GrapevineListener("trees")
        void onTree(Tree<?> tree) {}

        @GrapevineLock(name = "account", key = "#account.id")
        void close(Account account) {}

        @GrapevineRateLimit(name = "logins")
        void logIn() {}
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration({
        GrapevineAutoConfiguration.class,
        CoordinationAutoConfiguration.class,
        ClusterCacheAutoConfiguration.class
    })
    @Import({Shop.class, CaffeineCacheManager.class})
    static class Application {}

    private static RuntimeHints process() {
        DefaultGenerationContext generation =
                new DefaultGenerationContext(new NameGenerator(ClassName.get(Application.class)), FILES);
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
            context.register(Application.class);
            new ApplicationContextAotGenerator().processAheadOfTime(context, generation);
        }
        generation.writeGeneratedContent();
        return generation.getRuntimeHints();
    }

    private static void assertInvocable(Class<?> type, String method) {
        assertThat(reflection().onMethodInvocation(type, method))
                .as(type + " " + method)
                .accepts(HINTS);
    }

    private static void assertBindable(Class<?> record) {
        assertThat(reflection().onConstructorInvocation(record.getDeclaredConstructors()[0]))
                .as(record.toString())
                .accepts(HINTS);
    }

    @Test
    void annotatedMethodsCanBeCalledThroughAProxyThatIsGenerated() {
        for (String method : List.of("sendInvoices", "onOrders", "close", "logIn")) assertInvocable(Shop.class, method);
        assertInvocable(Listener.class, "onValue");
        assertThat(FILES.getGeneratedFiles(GeneratedFiles.Kind.CLASS).keySet())
                .anyMatch(file -> file.contains("Shop$$SpringCGLIB"))
                .anyMatch(file -> file.contains("CaffeineCacheManager$$SpringCGLIB"));
    }

    @ParameterizedTest
    @ValueSource(classes = {Order.class, Address.class, Card.class, Percent.class, Refund.class, Tree.class})
    void jacksonCanCreatePayloadsWithTheirPartsAndSubtypes(Class<?> type) {
        assertBindable(type);
        assertThat(reflection().onType(ObjectMapper.class)).accepts(HINTS);
    }

    @Test
    void aKeyCanReadItsArgumentsAndItsRoot() {
        assertInvocable(Account.class, "id");
        assertInvocable(KeyExpression.Root.class, "methodName");
    }

    @Test
    void allPropertiesCanBeBound() {
        for (Class<?> type : UnknownPropertyCheck.TYPES) {
            assertBindable(type);
            for (Class<?> nested : type.getDeclaredClasses()) if (nested.isRecord()) assertBindable(nested);
        }
        assertThat(reflection().onType(TransportMode.class)).accepts(HINTS);
        assertInvocable(GatewayRateLimiter.Config.class, "setReplenishRate");
    }

    @Test
    void theNodeFindsItsVersionAndActuatorItsReports() {
        assertThat(resource().forResource("dev/grapevine/internal/version.properties"))
                .accepts(HINTS);
        assertInvocable(RingsReport.class, RingsReport.class.getRecordComponents()[0].getName());
        assertInvocable(HealthEndpoint.class, "healthForPath");
        assertInvocable(CompositeHealthDescriptor.class, "getStatus");
    }
}
