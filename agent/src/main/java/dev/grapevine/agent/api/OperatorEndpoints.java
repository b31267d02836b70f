package dev.grapevine.agent.api;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.management.Key;
import dev.grapevine.management.KeysReport;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.Mode;
import dev.grapevine.management.WriteReport;
import dev.grapevine.runtime.WorkerPool;
import io.javalin.http.Context;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Consul's {@code /v1/agent/leave}, {@code /v1/agent/reload} and {@code /v1/operator/keyring}. */
record OperatorEndpoints(Catalog catalog, AgentControl control, ManagementAccess access) {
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

    /** Responds once the node has left, and only then stops the HTTP server. */
    void leave(Context context) throws IOException {
        try {
            catalog.node().leave().join();
            context.res().setContentLength(0);
            context.res().flushBuffer();
        } finally {
            WorkerPool.SHARED.execute(control::close); // a new thread would fail at the process's limit of threads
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
        control.checkKeyringAccess();
        try {
            if (!request.method().equals("GET")) check(access.authorize(request).ask(step(request)));
            // "consul keyring -list" shows the keys themselves.
            boolean reveals = request.method().equals("GET") && request.isLocal() && !request.flag("fingerprints");
            return Consul.json(List.of(pool(access.forReads(request).ask(new ManagementRequest.Keys()), reveals)));
        } catch (ManagementException e) {
            throw new HttpException(409, String.valueOf(e.getMessage()));
        }
    }

    private static ManagementRequest.Write step(Request request) throws IOException {
        Mode mode = request.flag("force") ? Mode.FORCE : Mode.IF_SAFE;
        return switch (request.method()) {
            case "POST" -> new ManagementRequest.InstallKey(parse(key(request)), mode);
            case "PUT" -> new ManagementRequest.UseKey(fingerprint(key(request)), mode);
            case "DELETE" -> new ManagementRequest.RemoveKey(fingerprint(key(request)), mode);
            default -> throw new HttpException(405, "method not allowed: use GET, POST, PUT or DELETE");
        };
    }

    private static void check(WriteReport report) {
        if (!report.applied())
            throw new HttpException(
                    500,
                    "nothing was changed: " + String.join("; ", report.risks())
                            + ". To go on regardless, use ?force or grapevine keyring with --force");
        if (!report.failures().isEmpty()) throw new HttpException(500, String.join("; ", report.failures()));
    }

    private Pool pool(KeysReport report, boolean reveals) {
        Map<String, String> revealed = new TreeMap<>();
        if (reveals)
            catalog.node().keyring().keys().stream()
                    .map(Key::of)
                    .forEach(key -> revealed.put(key.fingerprint(), key.base64()));
        Map<String, Integer> installed = new TreeMap<>();
        Map<String, Integer> primary = new TreeMap<>();
        Map<String, String> messages = new TreeMap<>(report.unreachable());
        for (KeysReport.MemberKeys member : report.members()) {
            List<String> keys = member.keys().stream()
                    .map(key -> revealed.getOrDefault(key, key))
                    .toList();
            for (String key : keys) installed.merge(key, 1, Integer::sum);
            primary.merge(keys.getFirst(), 1, Integer::sum);
            if (!member.persistent())
                messages.put(member.member(), "has no data-directory, and restarts with its configured keys");
        }
        return new Pool(
                false,
                catalog.datacenter(),
                "",
                messages,
                installed,
                primary,
                report.members().size() + report.unreachable().size());
    }

    private static String key(Request request) throws IOException {
        return Objects.requireNonNullElse(request.json(KeyRequest.class).key(), "");
    }

    private static String fingerprint(String key) {
        return Key.isFingerprint(key) ? key : parse(key).fingerprint();
    }

    private static Key parse(String key) {
        return HttpException.orBadRequest(() -> new Key(key));
    }
}
