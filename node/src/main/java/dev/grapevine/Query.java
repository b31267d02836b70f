package dev.grapevine;

import dev.grapevine.query.QueryCommand;
import dev.grapevine.query.QueryProtocol;
import dev.grapevine.query.QueryReceived;
import dev.grapevine.runtime.Driver;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;

/**
 * A scatter-gather request to many members, like a Serf query. Created by {@link Grapevine#query}. Immutable: each
 * setter returns a new object.
 * <pre>{@code
 * node.onQuery("load", request -> request.respond(load()));      // on every node
 *
 * for (Response response : node.query("load").tag("role", "web").send().join().responses())
 *     System.out.println(response.member() + " " + response.asString());
 * }</pre>
 */
public final class Query {

    /**
     * The responses received before the deadline.
     *
     * @param targets number of members that the query was addressed to
     * @param acknowledged names of the members that acknowledged receiving it
     * @param missing names of the targets that did not respond in time, sorted
     */
    public record Result(int targets, List<String> acknowledged, List<Response> responses, List<String> missing) {}

    /** An incoming query. Respond at most once. */
    public static final class Request {
        private final QueryReceived received;
        private final Driver driver;

        Request(QueryReceived asked, Driver driver) {
            this.received = asked;
            this.driver = driver;
        }

        /** Returns the name of the member that sent the query. */
        public String sender() {
            return received.sender();
        }

        /** Returns the name of the query. */
        public String name() {
            return received.name();
        }

        /** Returns a copy of the payload. */
        public byte[] bytes() {
            return received.payload().clone();
        }

        /** Returns the payload decoded as UTF-8. */
        public String asString() {
            return new String(received.payload(), StandardCharsets.UTF_8);
        }

        /**
         * Sends a response of up to 1024 bytes. Fails with {@link dev.grapevine.core.RejectedException} if it is too large or past the
         * deadline.
         */
        public CompletableFuture<Void> respond(byte[] bytes) {
            return driver.command(new QueryCommand.Respond(received.sender(), received.id(), bytes.clone()))
                    .thenAccept(result -> {});
        }

        /** Sends a UTF-8 string as the response. */
        public CompletableFuture<Void> respond(String text) {
            return respond(text.getBytes(StandardCharsets.UTF_8));
        }
    }

    private final Driver driver;
    private final String name;
    private final byte[] payload;
    private final Map<String, String> tags;
    private final Duration timeout;

    Query(Driver driver, String name, byte[] payload, Map<String, String> tags, Duration timeout) {
        this.driver = driver;
        this.name = name;
        this.payload = payload;
        this.tags = tags;
        this.timeout = timeout;
    }

    static Subscription listen(
            ListenerRegistry listeners,
            Driver driver,
            Predicate<String> names,
            Consumer<? super Request> listener,
            LongConsumer onLost) {
        return listeners.add(
                QueryReceived.class,
                received -> names.test(received.name()),
                received -> listener.accept(new Request(received, driver)),
                onLost);
    }

    /** Returns this query with a payload of up to 1024 bytes. */
    public Query with(byte[] bytes) {
        return new Query(driver, name, bytes.clone(), tags, timeout);
    }

    /** Returns this query with a UTF-8 string as its payload. */
    public Query with(String text) {
        return new Query(driver, name, text.getBytes(StandardCharsets.UTF_8), tags, timeout);
    }

    /** Returns this query restricted to members whose tag {@code key} has this value. */
    public Query tag(String key, String value) {
        Map<String, String> filter = new LinkedHashMap<>(tags);
        filter.put(key, value);
        return new Query(driver, name, payload, filter, timeout);
    }

    /** Returns this query with a timeout of up to an hour; the default depends on the cluster size. */
    public Query timeout(Duration timeout) {
        return new Query(driver, name, payload, tags, timeout);
    }

    /**
     * Sends the query.
     *
     * @return completes when all members have responded or the deadline has passed. Fails with {@link dev.grapevine.core.RejectedException}
     *     if the query exceeds a limit or too many queries are in flight
     */
    public CompletableFuture<Result> send() {
        return driver.command(new QueryCommand.Start(name, payload, tags, timeout.toNanos()))
                .thenApply(reply -> {
                    QueryProtocol.Result result = (QueryProtocol.Result) reply;
                    List<Response> responses = new ArrayList<>();
                    for (QueryProtocol.MemberResponse response : result.responses())
                        responses.add(new Response(response.member(), response.payload()));
                    return new Result(
                            result.recipients(), result.acknowledged(), List.copyOf(responses), result.missing());
                });
    }
}
