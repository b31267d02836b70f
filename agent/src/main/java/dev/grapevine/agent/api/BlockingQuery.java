package dev.grapevine.agent.api;

import dev.grapevine.NodeHealth;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.internal.GoDuration;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Consul's blocking queries: long polls with the parameters {@code index} and {@code wait}. */
final class BlockingQuery {
    static final String INDEX = "X-Consul-Index";

    private static final Set<String> NOT_PART_OF_THE_QUERY =
            Set.of("index", "wait", "token", "dc", "stale", "max_stale", "consistent", "cached", "pretty");
    private static final Duration DEFAULT_WAIT = Duration.ofMinutes(5);
    private static final Duration MAX_WAIT = Duration.ofMinutes(10);
    // Like Consul during an election, a read waits briefly: after a pause or a partition the next probe may confirm the
    // data.
    private static final Duration HOLD_CHECK_INTERVAL = Duration.ofMillis(100);
    private static final int HOLD_CHECKS = 20;

    private BlockingQuery() {}

    /**
     * Runs a query once the index of {@code resource} exceeds the request's, if it has one. Adds the headers from which
     * Consul clients read the new index and the staleness of the result. For results that vary by themselves, such as
     * with the time.
     */
    static Response run(Catalog catalog, Request request, String resource, Supplier<Response> query)
            throws InterruptedException {
        if (!catalog.isReady()) {
            Response unused = query.get(); // fail with a 503 now rather than after the wait
        }
        long deadline = deadlineNanos(request);
        long index = catalog.index().index(resource);
        if (Long.compareUnsigned(index, knownIndex(request)) <= 0) {
            await(catalog, request, resource, index, deadline);
            index = catalog.index().index(resource);
        }
        return withHeaders(query.get(), index, catalog, catalog.node().health());
    }

    /**
     * Like {@link #run}, but the index moves only if the result does, and the response is 503 if the data is more stale
     * than the request's consistency mode allows. The query may propose an index in the header {@link #INDEX}.
     */
    static Response read(Catalog catalog, Request request, String resource, Supplier<Response> query)
            throws InterruptedException {
        Predicate<NodeHealth> tooStale = tooStale(catalog, request);
        long known = knownIndex(request);
        long deadline = deadlineNanos(request);
        long queryId = Digest.of(request.target(NOT_PART_OF_THE_QUERY).getBytes(StandardCharsets.UTF_8));
        if (!catalog.isReady()) {
            Response unused = query.get(); // fail with a 503 now rather than after the hold
        }
        long firstIndex = 0;
        for (boolean mayWait = known != 0; ; ) {
            NodeHealth health = mayWait ? catalog.node().health() : hold(catalog, tooStale);
            long version = catalog.index().index(resource);
            Response response = query.get();
            long index = catalog.index()
                    .indexOfAnswer(
                            resource,
                            queryId,
                            Digest.of(response.body()) + response.status(),
                            Long.parseLong(response.headers().getOrDefault(INDEX, "0")));
            if (firstIndex == 0) firstIndex = index;
            // A change also ends the wait if the client's index is too high, as it may be from another agent.
            if (mayWait && index == firstIndex && Long.compareUnsigned(index, known) <= 0) {
                mayWait = await(catalog, request, resource, version, deadline);
            } else if (!tooStale.test(health)) return withHeaders(response, index, catalog, health);
            else if (mayWait) mayWait = false; // hold, and read again
            else {
                String reason = health.reasons().getFirst().message();
                return withHeaders(
                        Response.text(503, reason + ". Add ?stale to read anyway\n"), index, catalog, health);
            }
        }
    }

    private static NodeHealth hold(Catalog catalog, Predicate<NodeHealth> tooStale) throws InterruptedException {
        NodeHealth health = catalog.node().health();
        for (int i = 0; i < HOLD_CHECKS && tooStale.test(health); i++) {
            Thread.sleep(HOLD_CHECK_INTERVAL);
            health = catalog.node().health();
        }
        return health;
    }

    /**
     * Blocks while the index of {@code resource} is {@code version}.
     *
     * @return false if the deadline has passed or the client has disconnected
     */
    static boolean await(Catalog catalog, Request request, String resource, long version, long deadlineNanos)
            throws InterruptedException {
        Duration remaining = Duration.ofNanos(deadlineNanos - System.nanoTime());
        return request.whileConnected(() -> catalog.index().await(resource, version, remaining))
                && deadlineNanos - System.nanoTime() > 0;
    }

    private static Predicate<NodeHealth> tooStale(Catalog catalog, Request request) {
        if (request.has("consistent")) return health -> !health.isCurrent();
        if (request.query("max_stale").isEmpty()) return request.has("stale") ? health -> false : catalog::isTooStale;
        // Beyond max_stale Consul asks the leader, which fails only if there is none.
        Duration limit = duration(request, "max_stale");
        return health -> !health.isCurrent() && health.staleness().compareTo(limit) > 0;
    }

    private static Response withHeaders(Response response, long index, Catalog catalog, NodeHealth health) {
        return response.withHeaders(Map.of(
                INDEX,
                String.valueOf(index),
                "X-Consul-Effective-Consistency",
                "stale", // Consul's term for a read from the local replica
                "X-Consul-KnownLeader",
                String.valueOf(catalog.isReady() && health.isCurrent()),
                "X-Consul-LastContact",
                String.valueOf(health.staleness().toMillis())));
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

    /** Returns the parameter {@code index} as an unsigned number; 0 if there is none. */
    static long knownIndex(Request request) {
        try {
            return request.query("index").isEmpty() ? 0 : Long.parseUnsignedLong(request.query("index"));
        } catch (NumberFormatException e) {
            throw new HttpException(
                    400, "index must be an integer that is not negative: '" + request.query("index") + "'");
        }
    }

    /** Returns the {@link System#nanoTime} at which the parameter {@code wait} ends. As in Consul, 0 is the default. */
    static long deadlineNanos(Request request) {
        Duration wait = request.query("wait").isEmpty() ? Duration.ZERO : duration(request, "wait");
        return System.nanoTime() + Math.min((wait.isPositive() ? wait : DEFAULT_WAIT).toNanos(), MAX_WAIT.toNanos());
    }

    static Duration duration(Request request, String name) {
        String text = request.query(name);
        try {
            return Duration.ofNanos(GoDuration.parse(text));
        } catch (IllegalArgumentException e) {
            throw new HttpException(400, name + " must be a duration such as 10s or 1m30s: '" + text + "'");
        }
    }
}
