package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs HAProxy, Traefik, Nomad and the {@code consul} CLI, unmodified, against the agent: {@code scripts/long-runs consul}. */
@Tag("long")
@Timeout(900)
class ConsulToolsIT {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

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
        return builder;
    }

    private static ConditionFactory eventually() {
        return await().atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(200))
                .ignoreExceptions();
    }

    private static String get(int port, String path) throws IOException, InterruptedException {
        return HTTP.send(
                        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                                .build(),
                        BodyHandlers.ofString())
                .body();
    }

    /** With 1,232 bytes not all instances fit, and HAProxy takes the truncated answer for the whole set. */
    @ParameterizedTest
    @CsvSource({"8192, 100", "1232, 20"})
    void haproxyKeepsAStableSetOfServers(int payloadBytes, int atLeast) throws Exception {
        Prerequisites.requireProgram("haproxy", "apt-get install haproxy");
        for (int i = 1; i <= 100; i++)
            agent.register("{\"Name\": \"web\", \"ID\": \"web-%d\", \"Address\": \"10.1.0.%d\", \"Port\": 80}"
                    .formatted(i, i));
        await().until(() -> agent.lookUp("web").size() == 100);
        int stats = Ports.free();
        Files.writeString(directory.resolve("haproxy.cfg"), """
                defaults
                  mode http
                  timeout connect 1s
                  timeout client 5s
                  timeout server 5s
                resolvers consul
                  nameserver agent 127.0.0.1:%d
                  accepted_payload_size %d
                  hold valid 1s
                frontend stats
                  bind 127.0.0.1:%d
                  stats enable
                  stats uri /
                  stats show-legends
                backend web
                  server-template web 110 _web._tcp.service.consul resolvers consul resolve-prefer ipv4 init-addr none
                """.formatted(agent.dnsPort, payloadBytes, stats));
        try (ChildProcess haproxy = new ChildProcess(command("haproxy", "-db", "-f", "haproxy.cfg"))) {
            eventually()
                    .untilAsserted(() ->
                            assertThat(servers(stats)).as(haproxy.output()).hasSizeGreaterThanOrEqualTo(atLeast));
            await().during(Duration.ofSeconds(20))
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> servers(stats).size() >= atLeast);
            assertThat(haproxy.output()).doesNotContain("going DOWN");

            String removed = servers(stats).iterator().next();
            agent.put("/v1/agent/service/deregister/web-" + removed.replaceAll(".*\\.|:80", ""), "");
            eventually().untilAsserted(() -> assertThat(servers(stats)).doesNotContain(removed));
        }
    }

    /** Returns the addresses of the servers that HAProxy would use. */
    private static Set<String> servers(int statsPort) throws IOException, InterruptedException {
        List<List<String>> rows = get(statsPort, "/;csv")
                .lines()
                .map(line -> List.of(line.split(",", -1)))
                .toList();
        int status = rows.getFirst().indexOf("status");
        int address = rows.getFirst().indexOf("addr");
        return rows.stream()
                .filter(row -> row.size() > address
                        && row.get(address).startsWith("10.1.")
                        && !row.get(status).startsWith("MAINT"))
                .map(row -> row.get(address))
                .collect(Collectors.toSet());
    }

    @Test
    void traefikRoutesToHealthyInstances() throws Exception {
        String traefik = Prerequisites.condaProgram("traefik");
        HttpServer backend = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        backend.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write("from the shop".getBytes(StandardCharsets.UTF_8));
            exchange.close();
        });
        backend.start();
        int port = Ports.free();
        try (ChildProcess proxy = new ChildProcess(command(
                traefik,
                "--entrypoints.web.address=127.0.0.1:" + port,
                "--global.checknewversion=false",
                "--providers.consulcatalog.watch=true",
                "--providers.consulcatalog.endpoint.address=" + agent.httpAddress.getAuthority()))) {
            agent.register("""
                    {"Name": "shop", "Port": %d, "Tags": ["traefik.http.routers.shop.rule=PathPrefix(`/shop`)"],
                     "Check": {"TTL": "1h", "Status": "passing"}}""".formatted(backend.getAddress().getPort()));
            eventually()
                    .untilAsserted(() ->
                            assertThat(get(port, "/shop")).as(proxy.output()).isEqualTo("from the shop"));
            agent.put("/v1/agent/check/fail/service:shop", "");
            eventually().untilAsserted(() -> assertThat(get(port, "/shop")).isNotEqualTo("from the shop"));
        } finally {
            backend.stop(0);
        }
    }

    @Test
    void nomadPlacesAndRegistersAService() throws Exception {
        String nomad = Prerequisites.condaProgram("nomad");
        int port = Ports.free();
        agent.put("/v1/kv/shop/color", "blue");
        Files.writeString(directory.resolve("agent.hcl"), """
                disable_update_check = true
                ports {
                  http = %d
                  rpc = %d
                  serf = %d
                }
                client {
                  cpu_total_compute = 2000
                  options = { "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean" }
                }
                """.formatted(port, Ports.free(), Ports.free()));
        Files.writeString(directory.resolve("shop.hcl"), """
                job "shop" {
                  group "shop" {
                    network {
                      port "http" {}
                    }
                    service {
                      name = "shop"
                      port = "http"
                      tags = ["v1"]
                      check {
                        type = "http"
                        path = "/color"
                        interval = "1s"
                        timeout = "1s"
                      }
                    }
                    update {
                      min_healthy_time = "1s"
                    }
                    task "server" {
                      driver = "raw_exec"
                      template {
                        data = "{{ key \\"shop/color\\" }}"
                        destination = "local/color"
                      }
                      config {
                        command = "%s"
                        args = ["-b", "${NOMAD_IP_http}", "-p", "${NOMAD_PORT_http}", "-d", "${NOMAD_TASK_DIR}"]
                      }
                    }
                  }
                }
                """.formatted(
                        Path.of(System.getProperty("java.home"), "bin", "jwebserver")));
        String address = "-address=http://127.0.0.1:" + port;
        try (ChildProcess server = new ChildProcess(command(nomad, "agent", "-dev", "-config", "agent.hcl"))) {
            eventually()
                    .untilAsserted(() -> assertThat(get(port, "/v1/nodes"))
                            .as(server.output())
                            .contains("\"Status\":\"ready\""));
            // This waits for the deployment, which needs the service to pass its check in Consul.
            assertThat(ChildProcess.run(0, command(nomad, "job", "run", address, "shop.hcl")))
                    .contains("successful");
            assertThat(get(agent.lookUp("v1.shop").getFirst(), "/color")).isEqualTo("blue");
            assertThat(server.output().lines().filter(line -> line.contains("consul") && line.contains("[ERROR]")))
                    .isEmpty();

            ChildProcess.run(0, command(nomad, "job", "stop", address, "shop"));
            eventually().until(() -> agent.lookUp("shop").isEmpty());
        }
    }

    @Test
    void theConsulCliOperatesTheAgent() throws Exception {
        String consul = Prerequisites.condaProgram("consul");
        Files.writeString(directory.resolve("db.hcl"), "service {\n name = \"db\"\n port = 5432\n}\n");
        List<List<String>> commandsAndOutputs = List.of(
                List.of("members", "alive"),
                List.of("info", "agent:"),
                List.of("services register db.hcl", "Registered service: db"),
                List.of("catalog services", "db"),
                List.of("catalog nodes", "host"),
                List.of("kv put a/b c", "Success"),
                List.of("kv get a/b", "c"),
                List.of("maint -enable -reason=disk", "enabled"),
                List.of("maint", "disk"),
                List.of("maint -disable", "disabled"),
                List.of("event -name=deploy", "Event ID"),
                List.of("watch -type=service -service=db", "5432"),
                List.of("reload", "reload"),
                List.of("leave", "Graceful leave complete"));
        for (List<String> step : commandsAndOutputs) {
            ProcessBuilder builder = command(step.getFirst().split(" "));
            builder.command().addFirst(consul);
            assertThat(ChildProcess.run(0, builder)).as(step.getFirst()).contains(step.getLast());
        }
        assertThat(agent.process.awaitExit(Duration.ofSeconds(30))).isZero();
    }
}
