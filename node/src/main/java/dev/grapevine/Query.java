package dev.grapevine;

import dev.grapevine.core.RejectedException;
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
 * A question to many members, created by {@link Grapevine#query}. Immutable: each method returns a new object.
 *
 * <pre>{@code
 * node.onQuery("load", question -> question.answer(load()));      // on every node
 *
 * for (Query.Answer answer : node.query("load").tag("role", "web").ask().join().answers())
 *     System.out.println(answer.member() + " " + answer.text());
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
     * The results up to the deadline.
     *
     * @param asked number of members asked
     * @param acknowledged names of the members that received the question
     */
    public record Result(int asked, List<String> acknowledged, List<Answer> answers) {}

    /** A question to this node. Answer it at most once. */
    public static final class Question {
        private final QueryReceived asked;
        private final Driver driver;

        Question(QueryReceived asked, Driver driver) {
            this.asked = asked;
            this.driver = driver;
        }

        /** The name of the member that asks. */
        public String asker() {
            return asked.sender();
        }

        /** The name of the query. */
        public String name() {
            return asked.name();
        }

        /** The payload of the question. */
        public byte[] bytes() {
            return asked.payload().clone();
        }

        /** The payload as UTF-8. */
        public String text() {
            return new String(asked.payload(), StandardCharsets.UTF_8);
        }

        /** Answers with up to 1024 bytes. Fails with {@link RejectedException} if the answer is too late or too long. */
        public CompletableFuture<Void> answer(byte[] bytes) {
            return driver.command(new QueryCommand.Respond(asked.sender(), asked.id(), bytes.clone()))
                    .thenAccept(done -> {});
        }

        /** Answers with a text. */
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

    /** Adds a payload of up to 1024 bytes to the question. */
    public Query with(byte[] bytes) {
        return new Query(driver, name, bytes.clone(), tags, timeout);
    }

    /** Adds a text to the question. */
    public Query with(String text) {
        return new Query(driver, name, text.getBytes(StandardCharsets.UTF_8), tags, timeout);
    }

    /** Asks only members whose tag {@code key} has this value. */
    public Query tag(String key, String value) {
        Map<String, String> more = new LinkedHashMap<>(tags);
        more.put(key, value);
        return new Query(driver, name, payload, more, timeout);
    }

    /** How long to wait for answers, up to an hour; the default depends on the size of the cluster. */
    public Query timeout(Duration timeout) {
        return new Query(driver, name, payload, tags, timeout);
    }

    /**
     * Sends the question.
     *
     * @return the results, once all members have answered or the deadline has passed. Fails with {@link
     *     RejectedException} if the question exceeds a limit or too many queries are running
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
