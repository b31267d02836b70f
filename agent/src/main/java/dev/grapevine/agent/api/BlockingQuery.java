package dev.grapevine.agent.api;

import dev.grapevine.NodeHealth;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.health.Fields;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** Consul's blocking queries: long polls with the parameters {@code index} and {@code wait}. */
final class BlockingQuery {
    static final String INDEX = "X-Consul-Index";

    private static final Set<String> NOT_PART_OF_THE_QUERY =
            Set.of("index", "wait", "token", "dc", "stale", "max_stale", "consistent", "cached");
    private static final Duration DEFAULT_WAIT = Duration.ofMinutes(5);
    private static final Duration MAX_WAIT = Duration.ofMinutes(10);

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
        return withHeaders(query.get(), index, catalog, false);
    }

    /**
     * Like {@link #run}, but clients share the result, the index moves only if that does, and the request's {@link Consistency} holds.
     */
    static Response read(Catalog catalog, Answers answers, Request request, String resource, Answers.Query query)
            throws InterruptedException {
        Consistency consistency = new Consistency(catalog, request);
        long known = knownIndex(request);
        long deadline = deadlineNanos(request);
        long id = Digest.of(request.target(NOT_PART_OF_THE_QUERY).getBytes(StandardCharsets.UTF_8));
        Answers.Query formatted = request.has("pretty") ? () -> pretty(query.run()) : query;
        if (!catalog.isReady()) {
            Answers.Rendered unused = query.run(); // fail with a 503 now rather than after the wait
        }
        Answers.Answer answer = null;
        long firstIndex = 0;
        boolean isWaiting = known != 0;
        while (isWaiting) {
            answer = answers.get(resource, id, System.nanoTime() - answers.maxAgeNanos(), formatted);
            if (firstIndex == 0) firstIndex = answer.index();
            // A change also ends the wait if the client's index is too high, as it may be from another agent.
            if (answer.index() != firstIndex || Long.compareUnsigned(firstIndex, known) > 0) break;
            long version = answer.version();
            long untilNanos = deadline + Math.min(0, answer.nanos() + answers.maxAgeNanos() - deadline);
            answer = null; // a waiter must not keep a response on the heap
            isWaiting = isConnectedAfterWait(catalog, request, resource, version, untilNanos)
                    && deadline - System.nanoTime() > 0;
        }
        boolean isConfirmed = consistency.beforeRead();
        // Listeners tell of a change a moment later. A waiter will hear of it, but other reads must not miss it.
        long sinceNanos = System.nanoTime() - (known == 0 || isConfirmed ? 0 : answers.maxAgeNanos());
        if (answer == null || isConfirmed) answer = answers.get(resource, id, sinceNanos, formatted);
        return withHeaders(answer.response(), answer.index(), catalog, isConfirmed);
    }

    private static Answers.Rendered pretty(Answers.Rendered rendered) {
        return new Answers.Rendered(Consul.pretty(rendered.response()), rendered.context(), rendered.index());
    }

    /**
     * Blocks while the index of {@code resource} is {@code version}.
     *
     * @return false if the deadline has passed or the client has disconnected
     */
    static boolean await(Catalog catalog, Request request, String resource, long version, long deadlineNanos)
            throws InterruptedException {
        return isConnectedAfterWait(catalog, request, resource, version, deadlineNanos)
                && deadlineNanos - System.nanoTime() > 0;
    }

    private static boolean isConnectedAfterWait(
            Catalog catalog, Request request, String resource, long version, long untilNanos)
            throws InterruptedException {
        Duration remaining = Duration.ofNanos(untilNanos - System.nanoTime());
        return request.whileConnected(() -> catalog.index().await(resource, version, remaining));
    }

    private static Response withHeaders(Response response, long index, Catalog catalog, boolean isConfirmed) {
        NodeHealth health = catalog.node().health();
        return response.withHeaders(Map.of(
                INDEX,
                String.valueOf(index),
                "X-Consul-Effective-Consistency",
                isConfirmed ? "consistent" : "stale",
                "X-Consul-KnownLeader",
                String.valueOf(isConfirmed || catalog.hasLeader(health)),
                "X-Consul-LastContact",
                String.valueOf(
                        isConfirmed ? 0 : catalog.majority().staleness(health).toMillis())));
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
        Duration wait = Fields.duration("wait", request.query("wait"));
        return System.nanoTime() + Math.min((wait.isPositive() ? wait : DEFAULT_WAIT).toNanos(), MAX_WAIT.toNanos());
    }
}
