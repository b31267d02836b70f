package dev.grapevine.agent.api;

import dev.grapevine.NodeHealth;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.core.GoDuration;
import java.time.Duration;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Consul's blocking queries: long polls with the parameters {@code index} and {@code wait}. */
final class BlockingQuery {
    private static final Duration DEFAULT_WAIT = Duration.ofMinutes(5);
    private static final Duration MAX_WAIT = Duration.ofMinutes(10);
    // Like Consul during an election, a read waits briefly: after a pause or a partition the next probe may confirm the
    // data.
    private static final Duration HOLD_CHECK_INTERVAL = Duration.ofMillis(100);
    private static final int HOLD_CHECKS = 20;

    private BlockingQuery() {}

    /**
     * Blocks until {@code resource} differs from the request's index, if it has one, and then runs the query. Adds the
     * headers from which Consul clients read the new index and the staleness of the result.
     */
    static Response run(Catalog catalog, Request request, String resource, Supplier<Response> query)
            throws InterruptedException {
        return run(catalog, request, resource, query, health -> false);
    }

    /** Like {@link #run}, but responds with 503 if the data is more stale than the request's consistency mode allows. */
    static Response read(Catalog catalog, Request request, String resource, Supplier<Response> query)
            throws InterruptedException {
        return run(catalog, request, resource, query, tooStale(catalog, request));
    }

    private static Predicate<NodeHealth> tooStale(Catalog catalog, Request request) {
        if (request.has("consistent")) return health -> !health.isCurrent();
        if (request.query("max_stale").isEmpty()) return request.has("stale") ? health -> false : catalog::isTooStale;
        // Beyond max_stale Consul asks the leader, which fails only if there is none.
        Duration limit = duration(request, "max_stale");
        return health -> !health.isCurrent() && health.staleness().compareTo(limit) > 0;
    }

    private static Response run(
            Catalog catalog, Request request, String resource, Supplier<Response> query, Predicate<NodeHealth> tooStale)
            throws InterruptedException {
        if (!catalog.isReady()) {
            Response unused = query.get(); // fail with a 503 now rather than after the wait
        }
        if (!request.query("index").isEmpty()) catalog.index().await(resource, knownIndex(request), waitTime(request));
        NodeHealth health = catalog.node().health();
        for (int i = 0; i < HOLD_CHECKS && tooStale.test(health); i++) {
            Thread.sleep(HOLD_CHECK_INTERVAL);
            health = catalog.node().health();
        }
        long index = catalog.index().index(resource);
        Response response = tooStale.test(health)
                ? Response.text(503, health.reasons().getFirst().message() + ". Add ?stale to read anyway\n")
                : query.get();
        return response.withHeaders(Map.of(
                "X-Consul-Index", String.valueOf(index),
                "X-Consul-KnownLeader", String.valueOf(catalog.isReady() && health.isCurrent()),
                "X-Consul-LastContact", String.valueOf(health.staleness().toMillis())));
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
        if (request.query("wait").isEmpty()) return DEFAULT_WAIT;
        Duration wait = duration(request, "wait");
        return wait.compareTo(MAX_WAIT) < 0 ? wait : MAX_WAIT;
    }

    private static Duration duration(Request request, String name) {
        String text = request.query(name);
        try {
            return Duration.ofNanos(GoDuration.parse(text));
        } catch (IllegalArgumentException e) {
            throw new HttpException(400, name + " must be a duration such as 10s or 1m30s: '" + text + "'");
        }
    }
}
