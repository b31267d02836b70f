package dev.grapevine.agent.api;

import dev.grapevine.Codec;
import dev.grapevine.LwwMap;
import dev.grapevine.agent.api.Answers.Rendered;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.catalog.Writes;
import dev.grapevine.agent.health.Fields;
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
 * rejected. A stored value is the client's data, so that other tools can read and write it too. Where needed, a marker and the
 * 64-bit flags come first. The {@code ttl} parameter of a write is an extension that Consul does not have.
 */
final class KvEndpoints {
    private static final String ALL_KEYS = "/kv";
    private static final byte HAS_FLAGS = (byte) 0xFF; // no UTF-8 text has this byte
    private static final int HEADER_BYTES = 1 + Long.BYTES;
    private static final Rendered NOT_FOUND = new Rendered(Response.EMPTY.withStatus(404));
    static final long WRITE_TIMEOUT_SECONDS = 10;

    private final Catalog catalog;
    private final LwwMap<byte[]> map;
    private final Revisions revisions;
    private final Answers answers;
    private final TreeDeletes trees;
    private final Writes writes;

    KvEndpoints(Catalog catalog, Answers answers, Writes writes) {
        this.writes = writes;
        this.answers = answers;
        this.catalog = catalog;
        this.map = catalog.node().state().lwwMap("kv", Codec.BYTES);
        this.revisions = new Revisions(catalog.index());
        this.trees = new TreeDeletes(catalog.node(), map);
        map.onChange(change -> onChanged(change.key()));
        map.keys().forEach(this::updateRevision);
    }

    /** Wakes the watchers of a key and of the directories above it. Local writes do not wait for the listener. */
    private void onChanged(String key) {
        catalog.index().markChanged(resource(key));
        catalog.index().markChanged(ALL_KEYS);
        for (int slash = key.indexOf('/'); slash >= 0; slash = key.indexOf('/', slash + 1))
            catalog.index().markChanged(directory(key.substring(0, slash + 1)));
        updateRevision(key);
    }

    private void updateRevision(String key) {
        byte[] stored = map.get(key).orElse(null);
        if (stored == null) revisions.retain(resource(key), Set.of());
        else if (!revisions.has(resource(key), key)) revisions.of(resource(key), key, Digest.of(stored));
    }

    Response get(Request request) throws InterruptedException {
        rejectConsensusOptions(request);
        String key = request.pathParam();
        boolean isPrefix = request.has("recurse") || request.has("keys");
        if (!isPrefix) requireKey(key);
        // Clients join a prefix and a key with a slash too many, and rely on the redirect.
        if (request.path().contains("//") && map.keys(key).isEmpty())
            return Response.EMPTY
                    .withStatus(301)
                    .withHeaders(Map.of("Location", request.path().replaceAll("/+", "/") + request.queryString()));
        return BlockingQuery.read(catalog, answers, request, isPrefix ? directory(key) : resource(key), () -> {
            Rendered rendered = isPrefix
                    ? trees.read(
                            key,
                            () -> request.has("keys") ? listKeys(key, request.query("separator")) : readPrefix(key))
                    : readKey(key, request.has("raw"));
            BlockingQuery.requireServable(catalog, rendered.response().status() == 200);
            return rendered;
        });
    }

    Response put(Request request) throws IOException, ExecutionException, InterruptedException, TimeoutException {
        rejectConsensusOptions(request);
        String key = request.pathParam();
        requireKey(key);
        String flags = request.query("flags");
        Duration ttl = request.has("ttl") ? timeToLive(request) : null;
        byte[] body = request.body();
        new Consistency(catalog, request).beforeWrite();
        try {
            byte[] stored = stored(flags.isEmpty() ? 0 : Long.parseUnsignedLong(flags), body);
            HttpException.orBadRequest(() -> ttl == null ? map.put(key, stored) : map.put(key, stored, ttl))
                    .get(WRITE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            onChanged(key);
        } catch (NumberFormatException e) {
            throw new HttpException(400, "flags must be an unsigned 64-bit integer: '" + flags + "'");
        }
        writes.awaitFlush();
        return Consul.json(true);
    }

    private static Duration timeToLive(Request request) {
        Duration ttl = Fields.parseDuration("ttl", request.query("ttl"));
        if (!ttl.isPositive()) throw new HttpException(400, "ttl must be positive: '" + request.query("ttl") + "'");
        return ttl;
    }

    Response delete(Request request) throws ExecutionException, InterruptedException, TimeoutException {
        rejectConsensusOptions(request);
        if (!request.has("recurse")) requireKey(request.pathParam());
        Consistency consistency = new Consistency(catalog, request);
        consistency.beforeWrite();
        if (request.has("recurse")) consistency.beforeDeleteOfAllMatches();
        Set<String> keys = request.has("recurse") ? map.keys(request.pathParam()) : Set.of(request.pathParam());
        if (keys.size() > 1) trees.delete(request.pathParam(), keys);
        else
            for (String key : keys)
                HttpException.orBadRequest(() -> map.remove(key)).get(WRITE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        keys.forEach(this::onChanged);
        writes.awaitFlush();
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

    private Rendered listKeys(String prefix, String separator) {
        Set<String> keys = new TreeSet<>();
        for (String key : map.keys(prefix)) {
            int end = separator.isEmpty() ? -1 : key.indexOf(separator, prefix.length());
            keys.add(end < 0 ? key : key.substring(0, end + separator.length()));
        }
        return keys.isEmpty() ? NOT_FOUND : new Rendered(Consul.json(keys));
    }

    private Rendered readPrefix(String prefix) {
        List<Consul.KvPair> pairs = map.keys(prefix).stream()
                .flatMap(key -> map.get(key).map(stored -> pair(key, stored)).stream())
                .toList();
        long newest = pairs.stream().mapToLong(Consul.KvPair::modifyIndex).max().orElse(0);
        // A delete raises no key's index, so only the last answer or the directory's index shows it.
        long index = newest > answers.evictedIndex() ? newest : 0;
        return pairs.isEmpty() ? NOT_FOUND : withIndex(Consul.json(pairs), index);
    }

    private Rendered readKey(String key, boolean raw) {
        byte[] stored = map.get(key).orElse(null);
        if (stored == null) return NOT_FOUND;
        Consul.KvPair pair = pair(key, stored);
        return withIndex(
                raw ? new Response(200, "text/plain", data(stored), Map.of()) : Consul.json(List.of(pair)),
                pair.modifyIndex());
    }

    /** Some clients block on the highest {@code ModifyIndex} rather than on the header, so the two must agree. */
    private static Rendered withIndex(Response response, long index) {
        return new Rendered(response, 0, index);
    }

    private Consul.KvPair pair(String key, byte[] stored) {
        Revisions.Revision revision = revisions.of(resource(key), key, Digest.of(stored));
        BigInteger flags = hasFlags(stored) ? new BigInteger(1, stored, 1, Long.BYTES) : BigInteger.ZERO;
        byte[] data = data(stored);
        String value = data.length == 0 ? null : Base64.getEncoder().encodeToString(data);
        return new Consul.KvPair(0, key, flags, value, revision.createIndex(), revision.modifyIndex());
    }

    private static byte[] data(byte[] stored) {
        return hasFlags(stored) ? Arrays.copyOfRange(stored, HEADER_BYTES, stored.length) : stored;
    }

    private static byte[] stored(long flags, byte[] data) {
        if (flags == 0 && !hasFlags(data)) return data;
        return ByteBuffer.allocate(HEADER_BYTES + data.length)
                .put(HAS_FLAGS)
                .putLong(flags)
                .put(data)
                .array();
    }

    private static boolean hasFlags(byte[] stored) {
        return stored.length >= HEADER_BYTES && stored[0] == HAS_FLAGS;
    }
}
