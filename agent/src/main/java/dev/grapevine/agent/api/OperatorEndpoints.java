package dev.grapevine.agent.api;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.agent.keyring.ClusterKeyring;
import dev.grapevine.agent.keyring.Key;
import io.javalin.http.Context;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Consul's {@code /v1/agent/leave}, {@code /v1/agent/reload} and {@code /v1/operator/keyring}. */
final class OperatorEndpoints {
    private record KeyRequest(@Nullable String key) {}

    /** The keys of one gossip pool, with the number of members that have each. */
    private record Pool(
            @JsonProperty("WAN") boolean wan,
            String datacenter,
            String segment,
            Map<String, String> messages,
            Map<String, Integer> keys,
            Map<String, Integer> primaryKeys,
            int numNodes) {}

    private final Catalog catalog;
    private final AgentControl control;

    OperatorEndpoints(Catalog catalog, AgentControl control) {
        this.catalog = catalog;
        this.control = control;
    }

    /** Responds once the node has left, and only then stops the HTTP server. */
    void leave(Context context) throws IOException {
        try {
            catalog.node().leave().join();
            context.res().setContentLength(0);
            context.res().flushBuffer();
        } finally {
            Thread.ofPlatform().name("leave").start(control::close);
        }
    }

    Response reload(Request request) {
        try {
            List<String> needRestart = control.reload();
            return needRestart.isEmpty()
                    ? Response.EMPTY
                    : Response.text(200, "restart the agent to change " + String.join(", ", needRestart) + "\n");
        } catch (IllegalArgumentException e) {
            throw new HttpException(500, "reload failed, keeping the previous configuration: " + e.getMessage());
        }
    }

    Response keyring(Request request) throws IOException {
        ClusterKeyring keyring = control.keyring();
        boolean force = request.flag("force");
        ClusterKeyring.Report report = switch (request.method()) {
            case "GET" -> keyring.list();
            case "POST" -> keyring.install(parse(key(request)), force);
            case "PUT" -> keyring.use(fingerprint(key(request)), force);
            case "DELETE" -> keyring.remove(fingerprint(key(request)), force);
            default -> throw new HttpException(405, "method not allowed: use GET, POST, PUT or DELETE");
        };
        Map<String, Integer> installed = new TreeMap<>();
        Map<String, Integer> primary = new TreeMap<>();
        // "consul keyring -list" shows the keys themselves.
        boolean reveals = request.method().equals("GET") && request.isLocal() && !request.flag("fingerprints");
        for (List<String> fingerprints : report.keys().values()) {
            List<String> keys =
                    reveals ? fingerprints.stream().map(keyring::reveal).toList() : fingerprints;
            for (String key : keys) installed.merge(key, 1, Integer::sum);
            primary.merge(keys.getFirst(), 1, Integer::sum);
        }
        Map<String, String> messages = new TreeMap<>(report.warnings());
        messages.putAll(report.errors());
        int members = report.keys().size() + report.errors().size();
        return Consul.json(List.of(new Pool(false, catalog.datacenter(), "", messages, installed, primary, members)));
    }

    private static String key(Request request) throws IOException {
        return Objects.requireNonNullElse(request.json(KeyRequest.class).key(), "");
    }

    private static String fingerprint(String key) {
        return Key.isFingerprint(key) ? key : parse(key).fingerprint();
    }

    private static Key parse(String key) {
        try {
            return Key.parse(key);
        } catch (IllegalArgumentException e) {
            throw new HttpException(400, String.valueOf(e.getMessage()));
        }
    }
}
