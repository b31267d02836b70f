package dev.grapevine.agent.api;

import dev.grapevine.LwwMap;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Consul's {@code /v1/kv} on a last-writer-wins map. Operations that need consensus, such as check-and-set, are
 * rejected. A stored value is the client's 64-bit flags followed by its data.
 */
final class KvEndpoints {
    private static final String ALL_KEYS = "/kv";
    private static final Response NOT_FOUND = Response.EMPTY.withStatus(404);
    private static final long WRITE_TIMEOUT_SECONDS = 10;

    private final Catalog catalog;
    private final LwwMap map;

    KvEndpoints(Catalog catalog) {
        this.catalog = catalog;
        this.map = catalog.node().state().lwwMap("kv");
        map.listen("", change -> {
            catalog.index().markChanged(ALL_KEYS);
            catalog.index().markChanged(resource(change.key()));
        });
    }

    Response get(Request request) throws InterruptedException {
        rejectConsensusOptions(request);
        String key = request.pathParam();
        boolean isPrefix = request.has("recurse") || request.has("keys");
        return BlockingQuery.read(catalog, request, isPrefix ? ALL_KEYS : resource(key), () -> {
            Response response = request.has("keys")
                    ? listKeys(key, request.query("separator"))
                    : readValues(request, isPrefix ? keysWithPrefix(key) : List.of(key));
            BlockingQuery.requireServable(catalog, response.status() == 200);
            return response;
        });
    }

    Response put(Request request) throws IOException, InterruptedException, TimeoutException {
        rejectConsensusOptions(request);
        String key = request.pathParam();
        if (key.isEmpty()) throw new HttpException(400, "the key is missing");
        String flags = request.query("flags");
        byte[] body = request.body();
        try {
            ByteBuffer stored = ByteBuffer.allocate(Long.BYTES + body.length)
                    .putLong(flags.isEmpty() ? 0 : Long.parseUnsignedLong(flags))
                    .put(body);
            map.put(key, stored.array()).get(WRITE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (NumberFormatException e) {
            throw new HttpException(400, "flags must be an unsigned 64-bit integer: '" + flags + "'");
        } catch (ExecutionException e) {
            throw new HttpException(
                    400,
                    String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage()));
        }
        return Consul.json(true);
    }

    Response delete(Request request) throws ExecutionException, InterruptedException, TimeoutException {
        rejectConsensusOptions(request);
        List<String> keys = request.has("recurse") ? keysWithPrefix(request.pathParam()) : List.of(request.pathParam());
        for (String key : keys) map.remove(key).get(WRITE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        return Consul.json(true);
    }

    private static void rejectConsensusOptions(Request request) {
        for (String option : List.of("cas", "acquire", "release"))
            if (request.has(option))
                throw new HttpException(501, "'" + option + "' needs consensus, which gossip does not provide");
    }

    private static String resource(String key) {
        return ALL_KEYS + "/" + key;
    }

    private List<String> keysWithPrefix(String prefix) {
        return map.keys().stream().filter(key -> key.startsWith(prefix)).toList();
    }

    private Response listKeys(String prefix, String separator) {
        Set<String> keys = new TreeSet<>();
        for (String key : keysWithPrefix(prefix)) {
            int end = separator.isEmpty() ? -1 : key.indexOf(separator, prefix.length());
            keys.add(end < 0 ? key : key.substring(0, end + separator.length()));
        }
        return keys.isEmpty() ? NOT_FOUND : Consul.json(keys);
    }

    private Response readValues(Request request, List<String> keys) {
        List<Consul.KvPair> pairs =
                keys.stream().map(this::pair).flatMap(Optional::stream).toList();
        if (pairs.isEmpty()) return NOT_FOUND;
        if (!request.has("raw")) return Consul.json(pairs);
        byte[] data = map.get(keys.getFirst()).map(KvEndpoints::data).orElse(new byte[0]);
        return new Response(200, "text/plain", data, Map.of());
    }

    private Optional<Consul.KvPair> pair(String key) {
        return map.get(key).map(stored -> {
            long index = catalog.index().index(resource(key));
            BigInteger flags = new BigInteger(1, stored, 0, Long.BYTES);
            String value =
                    stored.length == Long.BYTES ? null : Base64.getEncoder().encodeToString(data(stored));
            return new Consul.KvPair(0, key, flags, value, index, index);
        });
    }

    private static byte[] data(byte[] stored) {
        return Arrays.copyOfRange(stored, Long.BYTES, stored.length);
    }
}
