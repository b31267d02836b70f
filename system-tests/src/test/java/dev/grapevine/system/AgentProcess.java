package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;

/** {@code grapevine agent} in a process of its own, on ephemeral loopback ports. */
final class AgentProcess implements AutoCloseable {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    final ChildProcess process;
    final String gossipAddress;
    final URI httpAddress;
    final int dnsPort;
    private final String token;

    AgentProcess(String name, String... seeds) throws IOException {
        this(Distribution.process(), name, seeds);
    }

    /** Appends the agent's arguments to {@code launcher}, starts it, and waits until it listens. */
    AgentProcess(ProcessBuilder launcher, String name, String... seeds) throws IOException {
        this(launcher, name, Arrays.stream(seeds).map(seed -> "--join=" + seed).toList());
    }

    AgentProcess(ProcessBuilder launcher, String name, List<String> options) throws IOException {
        launcher.command()
                .addAll(List.of(
                        "agent", "--name=" + name, "--bind=127.0.0.1:0", "--http=127.0.0.1:0", "--dns=127.0.0.1:0"));
        launcher.command().addAll(options);
        token = launcher.environment().getOrDefault("GRAPEVINE_HTTP_TOKEN", "");
        process = new ChildProcess(launcher);
        try {
            Matcher addresses = process.awaitOutput(" is listening: gossip (\\S+), HTTP (\\S+), DNS \\S+:(\\d+)$");
            gossipAddress = addresses.group(1);
            httpAddress = URI.create(addresses.group(2));
            dnsPort = Integer.parseInt(addresses.group(3));
        } catch (RuntimeException | AssertionError e) {
            process.close();
            throw e;
        }
    }

    private HttpRequest.Builder request(String path) {
        HttpRequest.Builder request = HttpRequest.newBuilder(httpAddress.resolve(path));
        return token.isEmpty() ? request : request.header("X-Consul-Token", token);
    }

    String get(String path) throws IOException, InterruptedException {
        return HTTP.send(request(path).build(), BodyHandlers.ofString()).body();
    }

    void put(String path, String body) throws IOException, InterruptedException {
        HttpRequest request = request(path).PUT(BodyPublishers.ofString(body)).build();
        HttpResponse<String> response = HTTP.send(request, BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    }

    void register(String json) throws IOException, InterruptedException {
        put("/v1/agent/service/register", json);
    }

    void awaitBody(String path, String expected) {
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(get(path)).contains(expected));
    }

    /** Returns the ports in the SRV records of a service. */
    List<Integer> lookUp(String service) throws IOException {
        SimpleResolver resolver = new SimpleResolver(new InetSocketAddress("127.0.0.1", dnsPort));
        Record question = Record.newRecord(Name.fromString(service + ".service.grapevine."), Type.SRV, DClass.IN);
        return resolver.send(Message.newQuery(question)).getSection(Section.ANSWER).stream()
                .map(answer -> ((SRVRecord) answer).getPort())
                .toList();
    }

    @Override
    public void close() {
        process.close();
    }
}
