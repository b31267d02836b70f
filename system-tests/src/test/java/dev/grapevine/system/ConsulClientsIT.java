package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs real, unmodified Consul clients against the agent. Downloads them, so it needs the package registries and go,
 * node, python3 and mvn. The client programs are in {@code src/test/resources/consul-clients}.
 * Run it with {@code scripts/long-runs consul}.
 */
@Tag("long")
@Timeout(1_800)
class ConsulClientsIT {
    private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(20);
    private static final String TOKEN = "secret";
    private static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin/java").toString();

    @TempDir
    Path directory;

    private AgentProcess agent;

    @BeforeEach
    void startAgent() throws IOException {
        agent = new AgentProcess("host");
        agent.awaitBody("/v1/state", "\"ready\":true");
    }

    @AfterEach
    void stopAgent() {
        agent.close();
    }

    private ProcessBuilder command(String... args) {
        ProcessBuilder builder = new ProcessBuilder(args).directory(directory.toFile());
        builder.environment().put("CONSUL_HTTP_ADDR", agent.httpAddress.getAuthority());
        builder.environment().put("GOBIN", directory.toString());
        return builder;
    }

    private void copy(String resource) throws IOException {
        Path source = Path.of("src/test/resources/consul-clients", resource);
        Files.copy(source, directory.resolve(source.getFileName()));
    }

    private void build(String script) throws Exception {
        ChildProcess.run(0, command("sh", "-c", script), BUILD_TIMEOUT);
    }

    private void expectLastLine(String expected, String... args) throws Exception {
        assertThat(ChildProcess.run(0, command(args)).strip()).endsWith(expected);
    }

    /** Resolves {@code group:artifact:version} coordinates, with their dependencies, to a class path. */
    private String classPath(String... coordinates) throws Exception {
        StringBuilder dependencies = new StringBuilder();
        for (String coordinate : coordinates)
            dependencies.append(
                    "<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>"
                            .formatted((Object[]) coordinate.split(":", 3)));
        Files.writeString(directory.resolve("pom.xml"), """
                <project><modelVersion>4.0.0</modelVersion><groupId>c</groupId><artifactId>c</artifactId><version>1</version>
                <dependencies>%s</dependencies></project>""".formatted(dependencies));
        String maven = Path.of("../scripts/maven").toAbsolutePath().toString();
        ChildProcess.run(
                0,
                command(maven, "-q", "-B", "dependency:build-classpath", "-Dmdep.outputFile=classpath"),
                BUILD_TIMEOUT);
        return Files.readString(directory.resolve("classpath"));
    }

    @Test
    void go() throws Exception {
        copy("go/main.go");
        build("go mod init client && go get github.com/hashicorp/consul/api@v1.34.5 && go build -o client .");
        expectLastLine("1 instance, then 0 and the key a/b c with 42", "./client");
    }

    @Test
    void nodeJs() throws Exception {
        copy("js/client.js");
        build("npm install --silent --prefix . consul@2.0.1");
        expectLastLine("watched 81", "node", "client.js");
    }

    @Test
    void python() throws Exception {
        copy("python/client.py");
        build("python3 -m venv venv && venv/bin/pip -q install py-consul==1.8.0");
        expectLastLine("82 b'v'", "venv/bin/python", "client.py");
    }

    @Test
    void javaClients() throws Exception {
        copy("java/Client.java");
        String classPath = classPath("com.ecwid.consul:consul-api:1.4.5", "com.orbitz.consul:consul-client:1.5.3");
        expectLastLine("each found the other's service", JAVA, "-cp", classPath, "Client.java");
    }

    @Test
    void prometheusServiceDiscovery() throws Exception {
        copy("prometheus/main.go");
        build(
                "go mod init targets && go get github.com/prometheus/prometheus@v0.316.0 && go mod tidy && go build -o targets .");
        expectLastLine("new instances are targets within 5 s: true", "./targets");
    }

    @Test
    void consulTemplate() throws Exception {
        build("go install github.com/hashicorp/consul-template@v0.41.1");
        Files.writeString(directory.resolve("in"), "{{range service \"web\"}}{{.Port}} {{end}}");
        Path rendered = directory.resolve("out");
        agent.register("{\"Name\": \"web\", \"Port\": 8080}");
        try (ChildProcess template = new ChildProcess(command("./consul-template", "-template", "in:out"))) {
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() ->
                            assertThat(rendered).as(template.output()).content().contains("8080"));
            agent.register("{\"Name\": \"web\", \"ID\": \"web-2\", \"Port\": 8081}");
            await().atMost(Duration.ofSeconds(20))
                    .untilAsserted(() -> assertThat(rendered).content().contains("8080", "8081"));
        }
    }

    private static ProcessBuilder withToken() {
        ProcessBuilder launcher = Distribution.process();
        launcher.environment().put("GRAPEVINE_HTTP_TOKEN", TOKEN);
        return launcher;
    }

    @Test
    void micronaut() throws Exception {
        copy("micronaut/App.java");
        String classPath = classPath(
                "io.micronaut:micronaut-http-server-netty:4.10.20",
                "io.micronaut:micronaut-http-client:4.10.20",
                "io.micronaut:micronaut-jackson-databind:4.10.20",
                "io.micronaut:micronaut-retry:4.10.20",
                "io.micronaut:micronaut-management:4.10.20",
                "io.micronaut.discovery:micronaut-discovery-client:4.7.2");
        ChildProcess.run(0, command(JAVA + "c", "-proc:none", "-cp", classPath, "-d", ".", "App.java"));
        try (AgentProcess own = new AgentProcess(withToken(), "own", agent.gossipAddress)) {
            agent.register("{\"Name\": \"till\", \"Port\": 85}");
            agent.put("/v1/kv/config/shop/color", "blue");
            own.awaitBody("/v1/kv/config/shop/color?raw", "blue");
            Files.writeString(
                    directory.resolve("bootstrap.properties"), """
                    micronaut.application.name=shop
                    micronaut.config-client.enabled=true
                    micronaut.server.port=-1
                    consul.client.default-zone=%s
                    consul.client.asl-token=%s
                    consul.client.registration.enabled=true
                    """.formatted(own.httpAddress.getAuthority(), TOKEN));
            try (ChildProcess application = new ChildProcess(command(JAVA, "-cp", ".:" + classPath, "shop.App"))) {
                application.awaitOutput("^found the till, and the color blue");
                await().atMost(Duration.ofMinutes(1))
                        .untilAsserted(() -> assertThat(agent.lookUp("shop")).hasSize(1));
            }
        }
    }

    /**
     * The application runs beside a third agent, which is then killed. It is the last instance of its service, so DNS keeps it
     * until it is critical (docs/reference/agent.md). {@code HostFailureDetectionTest} measures how long that takes.
     */
    @ParameterizedTest(name = "Spring Boot {0}")
    @CsvSource({"3.5.16, web, 4.3.0", "4.2.0, webmvc, 5.1.0"})
    void springCloudConsul(String boot, String web, String cloud) throws Exception {
        copy("spring/App.java");
        String classPath = classPath(
                "org.springframework.boot:spring-boot-starter-" + web + ":" + boot,
                "org.springframework.boot:spring-boot-starter-actuator:" + boot,
                "org.springframework.cloud:spring-cloud-starter-consul-discovery:" + cloud,
                "org.springframework.cloud:spring-cloud-starter-consul-config:" + cloud);
        ChildProcess.run(0, command(JAVA + "c", "-cp", classPath, "-d", ".", "App.java"));
        try (AgentProcess neighbor = new AgentProcess("neighbor", agent.gossipAddress);
                AgentProcess victim = new AgentProcess(withToken(), "victim", agent.gossipAddress)) {
            neighbor.register("{\"Name\": \"till\", \"Port\": 85}");
            agent.put("/v1/kv/config/shop/color", "blue");
            victim.awaitBody("/v1/kv/config/shop/color?raw", "blue");
            try (ChildProcess application = new ChildProcess(command(
                    JAVA,
                    "-cp",
                    ".:" + classPath,
                    "shop.App",
                    "--spring.application.name=shop",
                    "--server.port=0",
                    "--spring.config.import=optional:consul:",
                    "--spring.cloud.consul.host=127.0.0.1",
                    "--spring.cloud.consul.port=" + victim.httpAddress.getPort(),
                    "--spring.cloud.consul.config.acl-token=" + TOKEN,
                    "--spring.cloud.consul.discovery.acl-token=" + TOKEN,
                    "--spring.cloud.consul.discovery.hostname=127.0.0.1",
                    "--spring.cloud.consul.discovery.health-check-interval=1s",
                    "--spring.cloud.consul.discovery.query-passing=true"))) {
                application.awaitOutput("^found itself, the till, and the color blue");
                await().untilAsserted(() -> assertThat(agent.lookUp("shop")).hasSize(1));
                assertThat(agent.lookUp("till")).containsExactly(85);
                assertThat(agent.get("/v1/members")).contains("\"host\"", "\"neighbor\"", "\"victim\"");

                // Only a change of the application's own keys may refresh it.
                agent.put("/v1/kv/config/other/color", "green");
                await().during(Duration.ofSeconds(5))
                        .until(() -> !application.output().contains("refreshed"));
                agent.put("/v1/kv/config/shop/color", "red");
                application.awaitOutput("^refreshed \\[color]");

                victim.process.handle().destroyForcibly();
                agent.awaitBody("/v1/health/state/critical", "\"Node\":\"victim\",\"CheckID\":\"serfHealth\"");
                assertThat(agent.lookUp("shop")).isEmpty();
            }
        }
    }
}
