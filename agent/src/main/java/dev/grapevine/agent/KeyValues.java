package dev.grapevine.agent;

import static dev.grapevine.agent.http.Json.object;

import dev.grapevine.LwwMap;
import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Consul's keys and values, kept in replicated state: the last writer wins. What needs a consensus, such as
 * check-and-set, is refused.
 */
final class KeyValues implements ApiServer.Part {
    private static final String ALL = "/kv";
    private static final Response NOTHING = new Response(404, "text/plain", new byte[0], Map.of());

    private final Catalog catalog;
    private final LwwMap map;

    KeyValues(Catalog catalog) {
        this.catalog = catalog;
        this.map = catalog.node.state().lwwMap("kv");
        map.listen("", change -> {
            catalog.changes.changed(ALL);
            catalog.changes.changed(thing(change.key()));
        });
    }

    private static String thing(String key) {
        return ALL + "/" + key;
    }

    @Override
    public @Nullable Response answer(Request request) throws Exception {
        if (request.path.size() < 3 || !request.path.get(1).equals("kv")) return null;
        String key = request.rest(2);
        for (String word : new String[] {"cas", "acquire", "release"})
            if (request.has(word))
                throw new HttpException(501, "'" + word + "' needs a consensus, which gossip does not have");
        return switch (request.method) {
            case "GET" -> read(request, key);
            case "PUT", "POST" -> write(request, key);
            case "DELETE" -> {
                for (String each : request.has("recurse") ? below(key) : List.of(key))
                    map.remove(each).get(10, TimeUnit.SECONDS);
                yield Response.json(true);
            }
            default -> null;
        };
    }

    private List<String> below(String prefix) {
        return map.keys().stream().filter(each -> each.startsWith(prefix)).toList();
    }

    private Response read(Request request, String key) throws InterruptedException {
        boolean many = request.has("recurse") || request.has("keys");
        return catalog.held(request, many ? ALL : thing(key), () -> {
            Response answer =
                    request.has("keys") ? names(request, key) : values(request, many ? below(key) : List.of(key));
            catalog.check(answer.status() == 200);
            return answer;
        });
    }

    private Response names(Request request, String prefix) {
        TreeSet<String> names = new TreeSet<>();
        String given = request.query("separator");
        String separator = given == null ? "" : given;
        for (String each : below(prefix)) {
            int end = separator.isEmpty() ? -1 : each.indexOf(separator, prefix.length());
            names.add(end < 0 ? each : each.substring(0, end + separator.length()));
        }
        return names.isEmpty() ? NOTHING : Response.json(names);
    }

    private Response values(Request request, List<String> keys) {
        List<Map<String, Object>> found =
                keys.stream().map(this::entry).flatMap(Optional::stream).toList();
        if (found.isEmpty()) return NOTHING;
        if (!request.has("raw")) return Response.json(found);
        byte[] value = map.get(keys.getFirst()).map(KeyValues::value).orElse(new byte[0]);
        return new Response(200, "text/plain", value, Map.of());
    }

    private Optional<Map<String, Object>> entry(String key) {
        return map.get(key).map(stored -> {
            long index = catalog.changes.index(thing(key));
            return object(
                    "LockIndex",
                    0,
                    "Key",
                    key,
                    "Flags",
                    new BigInteger(Long.toUnsignedString(ByteBuffer.wrap(stored).getLong())),
                    "Value",
                    stored.length == Long.BYTES ? null : Base64.getEncoder().encodeToString(value(stored)),
                    "CreateIndex",
                    index,
                    "ModifyIndex",
                    index);
        });
    }

    /** The first eight bytes are the flags, a number that clients choose. */
    private static byte[] value(byte[] stored) {
        return Arrays.copyOfRange(stored, Long.BYTES, stored.length);
    }

    private Response write(Request request, String key) throws Exception {
        if (key.isEmpty()) throw new HttpException(400, "a value needs a key");
        String flags = request.query("flags");
        byte[] body = request.body();
        try {
            ByteBuffer stored = ByteBuffer.allocate(Long.BYTES + body.length)
                    .putLong(flags == null || flags.isEmpty() ? 0 : Long.parseUnsignedLong(flags))
                    .put(body);
            map.put(key, stored.array()).get(10, TimeUnit.SECONDS);
        } catch (NumberFormatException malformed) {
            throw new HttpException(400, "the flags '" + flags + "' are no number");
        } catch (ExecutionException refused) {
            throw new HttpException(
                    400,
                    String.valueOf(Objects.requireNonNullElse(refused.getCause(), refused)
                            .getMessage()));
        }
        return Response.json(true);
    }
}
