package dev.grapevine;

import java.time.Duration;
import java.util.List;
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
public interface Query<Q, R> {
    /**
     * The responses received before the deadline.
     *
     * @param targets number of members that the query was addressed to
     * @param acknowledged names of the members that acknowledged receiving it
     * @param missing names of the targets that did not respond in time, or whose response cannot be decoded; sorted
     */
    record Result<R>(int targets, List<String> acknowledged, List<Response<R>> responses, List<String> missing) {}

    /** An incoming query. Respond at most once. */
    interface Request<Q, R> {
        /** Returns the name of the member that sent the query. */
        String sender();

        /** Returns what the sender passed. */
        Q value();

        /**
         * Sends a response of up to 1024 bytes. Fails with {@link RejectedException} if it is larger, past the
         * deadline, or if one was sent.
         *
         * @throws IllegalArgumentException if the codec cannot encode it
         */
        CompletableFuture<Void> respond(R response);
    }

    /** Adds a listener for the queries with this name. It may respond after it has returned, or not at all. */
    default Subscription onRequest(Consumer<? super Request<Q, R>> listener) {
        return onRequest(listener, count -> {});
    }

    /** Like {@link #onRequest(Consumer)}; {@code onLost} gets the number of queries that its full queue dropped. */
    Subscription onRequest(Consumer<? super Request<Q, R>> listener, LongConsumer onLost);

    /**
     * Returns a copy that is sent only to members whose tag {@code key} has this value. A query has up to 16
     * tags, whose keys and values have up to 255 bytes.
     */
    Query<Q, R> tag(String key, String value);

    /**
     * Returns a copy with a timeout of up to an hour; the default depends on the cluster size.
     *
     * @throws IllegalArgumentException if it is not positive, or longer
     */
    Query<Q, R> timeout(Duration timeout);

    /**
     * Sends the query. A node with seeds first waits until it has reached another member, or assumes a cold start.
     *
     * @param request up to 1024 bytes when encoded
     * @return completes when all members have responded or the deadline has passed. Fails with {@link RejectedException}
     *     if the request is larger, or too many queries are in flight, and with {@link ClusterTimeoutException} if the
     *     node is still waiting for its seeds at the deadline
     * @throws IllegalArgumentException if the codec cannot encode the request
     */
    CompletableFuture<Result<R>> send(Q request);
}
