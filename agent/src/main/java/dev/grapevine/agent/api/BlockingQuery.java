package dev.grapevine.agent.api;

import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.core.GoDuration;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;

/** Consul's blocking queries: long polls with the parameters {@code index} and {@code wait}. */
final class BlockingQuery {
    private static final Duration DEFAULT_WAIT = Duration.ofMinutes(5);
    private static final Duration MAX_WAIT = Duration.ofMinutes(10);

    private BlockingQuery() {}

    /**
     * Blocks until {@code resource} differs from the request's index, if it has one, and then runs the query. Adds the
     * headers from which Consul clients read the new index and the staleness of the result.
     */
    static Response run(Catalog catalog, Request request, String resource, Supplier<Response> query)
            throws InterruptedException {
        if (!catalog.isReady()) {
            Response unused = query.get(); // fail with a 503 now rather than after the wait
        }
        if (!request.query("index").isEmpty()) catalog.index().await(resource, knownIndex(request), waitTime(request));
        long index = catalog.index().index(resource);
        Duration isolatedFor = catalog.isolatedFor();
        return query.get()
                .withHeaders(Map.of(
                        "X-Consul-Index", String.valueOf(index),
                        "X-Consul-KnownLeader", String.valueOf(catalog.isReady() && isolatedFor == null),
                        "X-Consul-LastContact", String.valueOf(isolatedFor == null ? 0 : isolatedFor.toMillis())));
    }

    /**
     * Guards a result with {@link Catalog#canServe}.
     *
     * @throws HttpException 503 if it may not be served
     */
    static void requireServable(Catalog catalog, boolean found) {
        if (!catalog.canServe(found))
            throw new HttpException(503, catalog.error().orElse(""));
    }

    private static long knownIndex(Request request) {
        try {
            return Long.parseLong(request.query("index"));
        } catch (NumberFormatException e) {
            throw new HttpException(400, "index must be an integer: '" + request.query("index") + "'");
        }
    }

    private static Duration waitTime(Request request) {
        String wait = request.query("wait");
        if (wait.isEmpty()) return DEFAULT_WAIT;
        try {
            return Duration.ofNanos(Math.min(GoDuration.parse(wait), MAX_WAIT.toNanos()));
        } catch (IllegalArgumentException e) {
            throw new HttpException(400, "wait must be a duration such as 10s or 1m30s: '" + wait + "'");
        }
    }
}
