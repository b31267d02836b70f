package dev.grapevine.cli.agent;

import dev.grapevine.agent.http.Json;
import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Calls an agent's {@code /v1/operator/keyring}. */
final class KeyringClient {
    private static final String TOKEN_VARIABLE = "GRAPEVINE_HTTP_TOKEN";
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Option(
            names = "--http",
            paramLabel = "ADDRESS:PORT",
            description = "An agent's HTTP address or https:// URL (default: ${DEFAULT-VALUE}).")
    private String address = "127.0.0.1:8500";

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description = "A file with the agent's http.token (default: the variable " + TOKEN_VARIABLE + ").")
    private @Nullable Path tokenFile;

    private record KeyUse(String fingerprint, int installed, int primary) {}

    private record Result(int members, List<KeyUse> keys, Map<String, String> messages) {}

    /** The agent's response. The maps count members by fingerprint. */
    record Pool(
            Map<String, Integer> keys, Map<String, Integer> primaryKeys, Map<String, String> messages, int numNodes) {
        int print(Output output) {
            List<KeyUse> uses = keys.entrySet().stream()
                    .map(key -> new KeyUse(key.getKey(), key.getValue(), primaryKeys.getOrDefault(key.getKey(), 0)))
                    .sorted(Comparator.comparingInt(KeyUse::primary).reversed())
                    .toList();
            List<List<String>> rows = uses.stream()
                    .map(use -> List.of(
                            use.fingerprint(), use.installed() + " of " + numNodes, use.primary() + " of " + numNodes))
                    .toList();
            Page page = new Page("The keys of " + numNodes + (numNodes == 1 ? " member" : " members"))
                    .table("Keys", List.of("fingerprint", "installed on", "primary on"), rows);
            messages.forEach((member, message) -> page.text(member + " " + message));
            output.print(new Result(numNodes, uses, messages), page);
            return ExitCode.OK;
        }
    }

    Pool list(Output output) throws IOException, InterruptedException {
        return send(request("?fingerprints", output).GET());
    }

    Pool change(String method, String key, boolean force, Output output) throws IOException, InterruptedException {
        return send(request(force ? "?force" : "", output)
                .method(method, BodyPublishers.ofByteArray(Json.write(Map.of("Key", key)))));
    }

    private HttpRequest.Builder request(String query, Output output) {
        if (tokenFile != null && !Files.isReadable(tokenFile))
            throw output.usageError("cannot read --token-file " + tokenFile);
        try {
            String base = (address.contains("://") ? address : "http://" + address).replaceFirst("/$", "");
            return HttpRequest.newBuilder(URI.create(base + "/v1/operator/keyring" + query))
                    .timeout(TIMEOUT);
        } catch (IllegalArgumentException e) {
            throw output.usageError("--http " + address + " is not an address like 127.0.0.1:8500");
        }
    }

    private Pool send(HttpRequest.Builder request) throws IOException, InterruptedException {
        String token = (tokenFile == null
                        ? System.getenv().getOrDefault(TOKEN_VARIABLE, "")
                        : Files.readString(tokenFile))
                .strip();
        if (!token.isEmpty()) request.header("X-Consul-Token", token);
        try (HttpClient http = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .proxy(HttpClient.Builder.NO_PROXY)
                .build()) {
            HttpResponse<byte[]> response = http.send(request.build(), BodyHandlers.ofByteArray());
            if (response.statusCode() == 200) return Json.read(response.body(), Pool[].class)[0];
            String reason =
                    new String(response.body(), StandardCharsets.UTF_8).strip().replace("with force", "with --force");
            throw new IOException(
                    response.statusCode() == 403 && token.isEmpty() ? reason + " (" + TOKEN_VARIABLE + ")" : reason);
        } catch (ConnectException e) {
            throw new IOException("no agent listens at " + address + ": see --http", e);
        }
    }
}
