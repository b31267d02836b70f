package dev.grapevine.examples.dynamo;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.membership.Member;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.CharacterCodingException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.json.JsonMapper;

/** The HTTP interface; the README lists its requests. Every response is JSON. */
final class HttpApi implements AutoCloseable {
    private static final int MAX_KEY_BYTES = 256;
    private static final int MAX_VALUE_BYTES = 64 * 1024;
    private static final String CONTEXT_HEADER = "X-Context";
    private static final JsonMapper JSON = new JsonMapper();
    private static final Logger LOG = LoggerFactory.getLogger(HttpApi.class);

    private record Reply(int status, Object body) {
        static Reply error(int status, String message) {
            return new Reply(status, Map.of("error", message));
        }
    }

    private record Read(List<String> values, boolean deleted, String context) {}

    private record LocalCopy(List<String> homes, DottedVersionVectorSet versions) {}

    private static final class BadRequest extends RuntimeException {
        private static final long serialVersionUID = 1;
        private final int status;

        BadRequest(int status, String message) {
            super(message);
            this.status = status;
        }
    }

    private final Grapevine node;
    private final Dynamo dynamo;
    private final HttpServer server;

    HttpApi(Grapevine node, Dynamo dynamo, InetSocketAddress address) throws IOException {
        this.node = node;
        this.dynamo = dynamo;
        server = HttpServer.create(address, 0);
        server.createContext("/", this::handle);
        server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
        server.start();
    }

    int port() {
        return server.getAddress().getPort();
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            Reply reply = reply(exchange);
            byte[] body = (JSON.writeValueAsString(reply.body()) + "\n").getBytes(UTF_8);
            boolean isHead = exchange.getRequestMethod().equals("HEAD");
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            exchange.sendResponseHeaders(reply.status(), isHead ? -1 : body.length);
            if (!isHead) exchange.getResponseBody().write(body);
        }
    }

    private Reply reply(HttpExchange exchange) throws IOException {
        try {
            return route(exchange);
        } catch (BadRequest e) {
            return Reply.error(e.status, Peers.reason(e));
        } catch (TooManySiblingsException e) {
            return Reply.error(409, Peers.reason(e));
        } catch (UnavailableException e) {
            return Reply.error(503, Peers.reason(e));
        } catch (RuntimeException e) {
            LOG.error("{} {} failed", exchange.getRequestMethod(), exchange.getRequestURI(), e);
            return Reply.error(500, e.toString());
        }
    }

    private Reply route(HttpExchange exchange) throws IOException {
        if (exchange.getRequestURI().getRawQuery() != null)
            throw new BadRequest(400, "there are no query parameters; write a ? in a key as %3F");
        String[] path = exchange.getRequestURI().getPath().split("/", 3);
        String resource = path.length > 1 ? path[1] : "";
        String name = path.length > 2 ? path[2] : "";
        return switch (exchange.getRequestMethod() + " /" + resource) {
            case "GET /keys" -> get(key(name), exchange);
            case "PUT /keys" -> put(key(name), exchange, Value.of(body(exchange)));
            case "DELETE /keys" -> put(key(name), exchange, Value.TOMBSTONE);
            case "GET /local" -> local(key(name));
            case "GET /members" -> members();
            case "DELETE /members" -> remove(name);
            case "POST /cleanup" ->
                new Reply(200, Map.of("deleted", dynamo.handoff().cleanUp()));
            default ->
                Reply.error(
                        400,
                        "use GET, PUT or DELETE /keys/KEY, GET /local/KEY, GET /members, DELETE /members/NAME or POST /cleanup");
        };
    }

    private Reply get(String key, HttpExchange exchange) {
        DottedVersionVectorSet versions = dynamo.coordinator().get(key);
        List<Value> siblings = versions.siblings().stream()
                .map(DottedVersionVectorSet.Sibling::value)
                .toList();
        List<String> values = siblings.stream()
                .filter(value -> !value.deleted())
                .map(Value::text)
                .toList();
        String context = new Context(key, versions.history()).token();
        exchange.getResponseHeaders().set(CONTEXT_HEADER, context);
        int status = values.isEmpty() ? 404 : siblings.size() == 1 ? 200 : 300;
        return new Reply(status, new Read(values, values.size() < siblings.size(), context));
    }

    private Reply put(String key, HttpExchange exchange, Value value) {
        String token = exchange.getRequestHeaders().getFirst(CONTEXT_HEADER);
        if (token == null && value.deleted())
            throw new BadRequest(428, "a DELETE removes what you have read: send the X-Context of a GET");
        VersionVector context = token == null
                ? VersionVector.EMPTY
                : Context.parse(key, token)
                        .orElseThrow(() -> new BadRequest(400, "X-Context must come from a GET of this key"));
        return new Reply(200, Map.of("acknowledgedBy", dynamo.coordinator().put(key, context, value)));
    }

    private Reply local(String key) {
        List<String> homes = dynamo.coordinator().preferenceList(key).homes();
        return new Reply(200, new LocalCopy(homes, dynamo.replica().read(key)));
    }

    private Reply members() {
        Map<String, String> statuses = new TreeMap<>();
        for (Member member : node.members())
            statuses.put(member.name(), member.status().name());
        return new Reply(200, statuses);
    }

    private Reply remove(String name) {
        Member member = Optional.of(name)
                .filter(Member::isValidName)
                .flatMap(node::member)
                .orElseThrow(() -> new BadRequest(404, "no member is named " + name));
        if (member.isLive()) throw new BadRequest(409, name + " is up: stop it first");
        node.forceLeave(name).join();
        return members();
    }

    private static String key(String name) {
        // Malformed UTF-8 in a path is decoded as U+FFFD, which would make different keys the same.
        if (name.isEmpty() || name.getBytes(UTF_8).length > MAX_KEY_BYTES || name.contains("\uFFFD"))
            throw new BadRequest(400, "a key must be 1 to " + MAX_KEY_BYTES + " bytes of UTF-8");
        return name;
    }

    private static String body(HttpExchange exchange) throws IOException {
        byte[] bytes = exchange.getRequestBody().readNBytes(MAX_VALUE_BYTES + 1);
        if (bytes.length > MAX_VALUE_BYTES)
            throw new BadRequest(413, "a value must be at most " + MAX_VALUE_BYTES + " bytes");
        try {
            return Codec.STRING.decode(bytes);
        } catch (CharacterCodingException e) {
            throw new BadRequest(400, "a value must be UTF-8; encode binary data, for example in Base64");
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
