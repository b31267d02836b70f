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
    /** The answer of one member. */
    @SuppressWarnings("ArrayRecordComponent") // passed on, never compared
    public record Answer(String member, byte[] bytes) {
        /** The bytes as UTF-8. */
        public String text() {
            return new String(bytes, StandardCharsets.UTF_8);
        }

        @Override
        public String toString() {
            return member + " answered " + bytes.length + " bytes";
        }
    }

    /**
     * The responses received before the deadline.
     *
     * @param asked number of members that the query was addressed to
     * @param acknowledged names of the members that acknowledged receiving it
     */
    public record Result(int asked, List<String> acknowledged, List<Answer> answers) {}

    /** An incoming query. Respond at most once. */
    public static final class Question {
        private final QueryReceived asked;
        private final Driver driver;

        Question(QueryReceived asked, Driver driver) {
            this.asked = asked;
            this.driver = driver;
        }

        /** Returns the name of the member that sent the query. */
        public String asker() {
            return asked.sender();
        }

        /** Returns the name of the query. */
        public String name() {
            return asked.name();
        }

        /** Returns a copy of the payload. */
        public byte[] bytes() {
            return asked.payload().clone();
        }

        /** Returns the payload decoded as UTF-8. */
        public String text() {
            return new String(asked.payload(), StandardCharsets.UTF_8);
        }

        /**
         * Sends a response of up to 1024 bytes. Fails with {@link RefusedException} if it is too large or past the
         * deadline.
         */
        public CompletableFuture<Void> answer(byte[] bytes) {
            return driver.command(new QueryCommand.Respond(asked.sender(), asked.id(), bytes.clone()))
                    .thenAccept(done -> {});
        }

        /** Sends a UTF-8 string as the response. */
        public CompletableFuture<Void> answer(String text) {
            return answer(text.getBytes(StandardCharsets.UTF_8));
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
        Map<String, String> more = new LinkedHashMap<>(tags);
        more.put(key, value);
        return new Query(driver, name, payload, more, timeout);
    }

    /** Returns this query with a timeout of up to an hour; the default depends on the cluster size. */
    public Query timeout(Duration timeout) {
        return new Query(driver, name, payload, tags, timeout);
    }

    /**
     * Sends the query.
     *
     * @return completes when all members have responded or the deadline has passed. Fails with {@link RefusedException}
     *     if the query exceeds a limit or too many queries are in flight
     */
    public CompletableFuture<Result> ask() {
        return driver.command(new QueryCommand.Start(name, payload, tags, timeout.toNanos()))
                .thenApply(answer -> {
                    QueryProtocol.Result result = (QueryProtocol.Result) answer;
                    List<Answer> answers = new ArrayList<>();
                    for (QueryProtocol.MemberResponse each : result.responses())
                        answers.add(new Answer(each.member(), each.payload()));
                    return new Result(result.recipients(), result.acknowledged(), List.copyOf(answers));
                });
    }
}
