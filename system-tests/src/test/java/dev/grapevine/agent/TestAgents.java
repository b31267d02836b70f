package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.SimpleResolver;

/** Agents in this process, on loopback, that are closed after each test. Use it with {@code @RegisterExtension}. */
final class TestAgents implements AfterEachCallback {
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** The requests to an agent with this {@code http.token} carry it. */
    static final String TOKEN = "test-token";

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final List<Agent> agents = new ArrayList<>();
    private final Set<Agent> withToken = new HashSet<>();

    /** Returns the settings of an agent on ephemeral ports, which joins the oldest running one. */
    Map<String, Object> options(String name) {
        Map<String, Object> options = new HashMap<>(Map.of(
                "name", name, "bind", "127.0.0.1:0", "http.address", "127.0.0.1:0", "dns.address", "127.0.0.1:0"));
        agents.stream()
                .filter(agent -> !agent.node().isClosed())
                .findFirst()
                .ifPresent(seed ->
                        options.put("join", List.of("127.0.0.1:" + seed.node().port())));
        return options;
    }

    Agent start(String name, Map<String, Object> overrides) {
        Map<String, Object> options = options(name);
        options.putAll(overrides);
        return start(() -> Settings.of(options, null, Map.of()));
    }

    Agent start(Supplier<Settings> loader) {
        Settings settings = loader.get();
        Agent agent = Agent.start(settings, loader);
        if (settings.getString("http.token").equals(TOKEN)) withToken.add(agent);
        agents.add(agent);
        return agent;
    }

    /** Starts an agent and waits for its initial sync. */
    Agent startReady(String name, Map<String, Object> overrides) {
        Agent agent = start(name, overrides);
        awaitBody(agent, "/v1/state", "\"ready\":true");
        return agent;
    }

    @Override
    public void afterEach(ExtensionContext context) {
        agents.forEach(Agent::close);
        agents.clear();
    }

    /** @param headers names and values in turn */
    HttpResponse<String> send(Agent agent, String method, String path, String body, String... headers)
            throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(
                        URI.create(agent.addresses().http() + path))
                .timeout(TIMEOUT)
                .method(method, BodyPublishers.ofString(body));
        if (withToken.contains(agent)) request.header("X-Consul-Token", TOKEN);
        if (headers.length > 0) request.headers(headers);
        return http.send(request.build(), BodyHandlers.ofString());
    }

    HttpResponse<String> get(Agent agent, String path) throws IOException, InterruptedException {
        return send(agent, "GET", path, "");
    }

    /** Sends a PUT that must succeed. Single quotes in the body stand for double ones. */
    void put(Agent agent, String path, String body) throws IOException, InterruptedException {
        HttpResponse<String> response = send(agent, "PUT", path, body.replace('\'', '"'));
        assertThat(response.statusCode()).as(path + ": " + response.body()).isEqualTo(200);
    }

    String awaitBody(Agent agent, String path, String expected) {
        return await().atMost(TIMEOUT).until(() -> get(agent, path).body(), body -> body.contains(expected));
    }

    void awaitWithout(Agent agent, String path, String unexpected) {
        await().atMost(TIMEOUT).until(() -> get(agent, path).body(), body -> !body.contains(unexpected));
    }

    /** Asks over UDP, and over TCP if the answer is truncated. */
    static Message dns(Agent agent, String name, int type) throws IOException {
        return new SimpleResolver(new InetSocketAddress(InetAddress.getLoopbackAddress(), dnsPort(agent)))
                .send(Message.newQuery(Record.newRecord(Name.fromString(name), type, DClass.IN)));
    }

    static int dnsPort(Agent agent) {
        return URI.create("dns://" + agent.dnsAddress()).getPort();
    }
}
