package dev.grapevine;

import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.query.QueryCommand;
import dev.grapevine.query.QueryProtocol;
import dev.grapevine.query.QueryReceived;
import dev.grapevine.runtime.Driver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * A scatter-gather request to many members, like a Serf query. Created by {@link Grapevine#query}; immutable and
 * thread-safe.
 * <pre>{@code
 * Query<String, Long> load = node.query("load", Codec.STRING, Codec.LONG);
 * load.onRequest(request -> request.respond(loadOf(request.value())));      // on every node
 *
 * for (Response<Long> response : load.tag("role", "web").send("cpu").join().responses())
 *     System.out.println(response.member() + " " + response.value());
 * }</pre>
 *
 * <p>A request or a response that cannot be decoded is skipped, and reported to {@link Grapevine#onDecodingFailure}.
 *
 * @param <Q> the type of the requests
 * @param <R> the type of the responses
 */
public final class Query<Q, R> {

    /**
     * The responses received before the deadline.
     *
     * @param targets number of members that the query was addressed to
     * @param acknowledged names of the members that acknowledged receiving it
     * @param missing names of the targets that did not respond in time, or whose response cannot be decoded; sorted
     */
    public record Result<R>(
            int targets, List<String> acknowledged, List<Response<R>> responses, List<String> missing) {}

    /** An incoming query. Respond at most once. */
    public static final class Request<Q, R> {
        private final Query<Q, R> query;
        private final QueryReceived received;
        private final Q value;

        private Request(Query<Q, R> query, QueryReceived received) {
            this.query = query;
            this.received = received;
            this.value = query.requests.decode(received.payload().clone(), null, received::sender);
        }

        /** Returns the name of the member that sent the query. */
        public String sender() {
            return received.sender();
        }

        /** Returns what the sender passed. */
        public Q value() {
            return value;
        }

        /**
         * Sends a response of up to 1024 bytes. Fails with {@link RejectedException} if it is larger, past the
         * deadline, or if one was sent.
         *
         * @throws IllegalArgumentException if the codec cannot encode it
         */
        public CompletableFuture<Void> respond(R response) {
            byte[] bytes = query.responses.encode(null, response).clone();
            try {
                QueryProtocol.checkPayload("response", bytes.length);
            } catch (CommandRejectedException e) {
                return query.driver.failed(new RejectedException(e));
            }
            return query.driver
                    .command(new QueryCommand.Respond(received.sender(), received.id(), bytes))
                    .thenAccept(result -> {});
        }
    }

    private final Driver driver;
    private final ListenerRegistry listeners;
    private final String name;
    private final CheckedCodec<Q> requests;
    private final CheckedCodec<R> responses;
    private final Map<String, String> tags;
    private final Duration timeout; // zero for the default

    Query(Driver driver, ListenerRegistry listeners, String name, CheckedCodec<Q> requests, CheckedCodec<R> responses) {
        this.driver = driver;
        this.listeners = listeners;
        QueryProtocol.checkName(name);
        this.name = name;
        this.requests = requests;
        this.responses = responses;
        this.tags = Map.of();
        this.timeout = Duration.ZERO;
    }

    private Query(Query<Q, R> query, Map<String, String> tags, Duration timeout) {
        this.driver = query.driver;
        this.listeners = query.listeners;
        this.name = query.name;
        this.requests = query.requests;
        this.responses = query.responses;
        this.tags = tags;
        this.timeout = timeout;
    }

    /** Adds a listener for the queries with this name. It may respond after it has returned, or not at all. */
    public Subscription onRequest(Consumer<? super Request<Q, R>> listener) {
        return onRequest(listener, count -> {});
    }

    /** Like {@link #onRequest(Consumer)}; {@code onLost} gets the number of queries that its full queue dropped. */
    public Subscription onRequest(Consumer<? super Request<Q, R>> listener, LongConsumer onLost) {
        Objects.requireNonNull(listener, "listener must not be null");
        Objects.requireNonNull(onLost, "onLost must not be null");
        RejectedException.throwIfClosed(driver, "register handler " + name);
        return listeners.add(
                QueryReceived.class,
                received -> received.name().equals(name),
                received -> CheckedCodec.skippingFailure(() -> new Request<>(this, received))
                        .ifPresent(listener),
                onLost);
    }

    /**
     * Returns a copy that is sent only to members whose tag {@code key} has this value. A query has up to 16
     * tags, whose keys and values have up to 255 bytes.
     */
    public Query<Q, R> tag(String key, String value) {
        Map<String, String> filter = new LinkedHashMap<>(tags);
        filter.put(key, value);
        QueryProtocol.checkTags(filter);
        return new Query<>(this, filter, timeout);
    }

    /**
     * Returns a copy with a timeout of up to an hour; the default depends on the cluster size.
     *
     * @throws IllegalArgumentException if it is not positive, or longer
     */
    public Query<Q, R> timeout(Duration timeout) {
        if (!timeout.isPositive()) throw new IllegalArgumentException("timeout must be positive: " + timeout);
        QueryProtocol.checkTimeout(Waits.toNanos(timeout));
        return new Query<>(this, tags, timeout);
    }

    /**
     * Sends the query.
     *
     * @param request up to 1024 bytes when encoded
     * @return completes when all members have responded or the deadline has passed. Fails with {@link RejectedException}
     *     if the request is larger, or too many queries are in flight
     * @throws IllegalArgumentException if the codec cannot encode the request
     */
    public CompletableFuture<Result<R>> send(Q request) {
        byte[] payload = requests.encode(null, request).clone();
        try {
            QueryProtocol.checkPayload("query", payload.length);
        } catch (CommandRejectedException e) {
            return driver.failed(new RejectedException(e));
        }
        return driver.command(new QueryCommand.Start(name, payload, tags, timeout.toNanos()))
                .thenApply(reply -> decode((QueryProtocol.Result) reply));
    }

    private Result<R> decode(QueryProtocol.Result result) {
        List<Response<R>> decoded = new ArrayList<>();
        Set<String> missing = new TreeSet<>(result.missing());
        for (QueryProtocol.MemberResponse response : result.responses())
            CheckedCodec.skippingFailure(() -> responses.decode(response.payload(), null, response::member))
                    .ifPresentOrElse(
                            value -> decoded.add(new Response<>(response.member(), value)),
                            () -> missing.add(response.member()));
        return new Result<>(result.recipients(), result.acknowledged(), List.copyOf(decoded), List.copyOf(missing));
    }
}
