package dev.grapevine.agent.api;

import dev.grapevine.Codec;
import dev.grapevine.LwwMap;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Consul's {@code /v1/kv} on a last-writer-wins map. Operations that need consensus, such as check-and-set, are
 * rejected. A stored value is the client's 64-bit flags followed by its data. The {@code ttl} parameter of a write is an
 * extension that Consul does not have.
 */
final class KvEndpoints {
    private static final String ALL_KEYS = "/kv";
    private static final Response NOT_FOUND = Response.EMPTY.withStatus(404);
    private static final long WRITE_TIMEOUT_SECONDS = 10;

    private final Catalog catalog;
    private final LwwMap<byte[]> map;
    private final Revisions revisions;

    KvEndpoints(Catalog catalog) {
        this.catalog = catalog;
        this.map = catalog.node().state().lwwMap("kv", Codec.BYTES);
        this.revisions = new Revisions(catalog.index());
        map.onChange(change -> onChanged(change.key()));
    }

    /** Wakes the watchers of a key and of the directories above it. Local writes do not wait for the listener. */
    private void onChanged(String key) {
        revisions.retain(resource(key), () -> map.get(key).isPresent() ? Set.of(key) : Set.of());
        catalog.index().markChanged(resource(key));
        catalog.index().markChanged(ALL_KEYS);
        for (int slash = key.indexOf('/'); slash >= 0; slash = key.indexOf('/', slash + 1))
            catalog.index().markChanged(directory(key.substring(0, slash + 1)));
    }

    Response get(Request request) throws InterruptedException {
        rejectConsensusOptions(request);
        String key = request.pathParam();
        boolean isPrefix = request.has("recurse") || request.has("keys");
        if (!isPrefix) requireKey(key);
        return BlockingQuery.read(catalog, request, isPrefix ? directory(key) : resource(key), () -> {
            Response response = request.has("keys")
                    ? listKeys(key, request.query("separator"))
                    : isPrefix ? readPrefix(key) : readKey(key, request.has("raw"));
            BlockingQuery.requireServable(catalog, response.status() == 200);
            return response;
        });
    }

    Response put(Request request) throws IOException, ExecutionException, InterruptedException, TimeoutException {
        rejectConsensusOptions(request);
        String key = request.pathParam();
        requireKey(key);
        String flags = request.query("flags");
        Duration ttl = request.has("ttl") ? timeToLive(request) : null;
        byte[] body = request.body();
        try {
            ByteBuffer stored = ByteBuffer.allocate(Long.BYTES + body.length)
                    .putLong(flags.isEmpty() ? 0 : Long.parseUnsignedLong(flags))
                    .put(body);
            HttpException.orBadRequest(
                            () -> ttl == null ? map.put(key, stored.array()) : map.put(key, stored.array(), ttl))
                    .get(WRITE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            onChanged(key);
        } catch (NumberFormatException e) {
            throw new HttpException(400, "flags must be an unsigned 64-bit integer: '" + flags + "'");
        }
        return Consul.json(true);
    }

    private static Duration timeToLive(Request request) {
        Duration ttl = BlockingQuery.duration(request, "ttl");
        if (!ttl.isPositive()) throw new HttpException(400, "ttl must be positive: '" + request.query("ttl") + "'");
        return ttl;
    }

    Response delete(Request request) throws ExecutionException, InterruptedException, TimeoutException {
        rejectConsensusOptions(request);
        if (!request.has("recurse")) requireKey(request.pathParam());
        for (String key : request.has("recurse") ? map.keys(request.pathParam()) : Set.of(request.pathParam())) {
            HttpException.orBadRequest(() -> map.remove(key)).get(WRITE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            onChanged(key);
        }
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

    /** Returns the resource of the deepest directory that contains all keys with a prefix. */
    private static String directory(String prefix) {
        return ALL_KEYS + prefix.substring(0, prefix.lastIndexOf('/') + 1);
    }

    private static void requireKey(String key) {
        if (key.isEmpty()) throw new HttpException(400, "the key is missing");
    }

    private Response listKeys(String prefix, String separator) {
        Set<String> keys = new TreeSet<>();
        for (String key : map.keys(prefix)) {
            int end = separator.isEmpty() ? -1 : key.indexOf(separator, prefix.length());
            keys.add(end < 0 ? key : key.substring(0, end + separator.length()));
        }
        return keys.isEmpty() ? NOT_FOUND : Consul.json(keys);
    }

    private Response readPrefix(String prefix) {
        List<Consul.KvPair> pairs = map.keys(prefix).stream()
                .flatMap(key -> map.get(key).map(stored -> pair(key, stored)).stream())
                .toList();
        long newest = pairs.stream().mapToLong(Consul.KvPair::modifyIndex).max().orElse(0);
        return pairs.isEmpty() ? NOT_FOUND : withIndex(Consul.json(pairs), newest);
    }

    private Response readKey(String key, boolean raw) {
        byte[] stored = map.get(key).orElse(null);
        if (stored == null) return NOT_FOUND;
        Consul.KvPair pair = pair(key, stored);
        return withIndex(
                raw ? new Response(200, "text/plain", data(stored), Map.of()) : Consul.json(List.of(pair)),
                pair.modifyIndex());
    }

    /** Some clients block on the highest {@code ModifyIndex} rather than on the header, so the two must agree. */
    private static Response withIndex(Response response, long index) {
        return response.withHeaders(Map.of(BlockingQuery.INDEX, String.valueOf(index)));
    }

    private Consul.KvPair pair(String key, byte[] stored) {
        Revisions.Revision revision = revisions.of(resource(key), key, Digest.of(stored));
        BigInteger flags = new BigInteger(1, stored, 0, Long.BYTES);
        String value = stored.length == Long.BYTES ? null : Base64.getEncoder().encodeToString(data(stored));
        return new Consul.KvPair(0, key, flags, value, revision.createIndex(), revision.modifyIndex());
    }

    private static byte[] data(byte[] stored) {
        return Arrays.copyOfRange(stored, Long.BYTES, stored.length);
    }
}
