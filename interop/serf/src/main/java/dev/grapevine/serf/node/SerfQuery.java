package dev.grapevine.serf.node;

import dev.grapevine.serf.msgpack.Bytes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A query that this node sent, with its acks and answers. Thread-safe. */
public final class SerfQuery {
    /**
     * The results of a query.
     *
     * @param acks names of the nodes that received it, in order of arrival; empty unless acks were requested
     * @param responses payload by node, in order of arrival; an empty answer is {@link Bytes#EMPTY}
     */
    public record Answers(List<String> acks, Map<String, Bytes> responses) {}

    /** Receives each answer as it comes. Called in order, one at a time. */
    public interface Listener {
        /** A node received the query. */
        void onAck(String from);

        /** A node answered. */
        void onResponse(String from, @Nullable Bytes payload);

        /** The query's time is over. Nothing more follows. */
        void onDone();
    }

    private final Listener listener;
    private final List<String> acks = new ArrayList<>();
    private final Map<String, Bytes> responses = new LinkedHashMap<>();
    private final CompletableFuture<Answers> done = new CompletableFuture<>();

    SerfQuery(Listener listener) {
        this.listener = listener;
    }

    /** All answers, once the time is over. */
    public CompletableFuture<Answers> answers() {
        return done.copy();
    }

    void ack(String from) {
        synchronized (acks) {
            acks.add(from);
        }
        listener.onAck(from);
    }

    void response(String from, @Nullable Bytes payload) {
        synchronized (acks) {
            responses.put(from, payload == null ? Bytes.EMPTY : payload);
        }
        listener.onResponse(from, payload);
    }

    void end() {
        Answers all;
        synchronized (acks) {
            all = new Answers(List.copyOf(acks), new LinkedHashMap<>(responses));
        }
        listener.onDone();
        done.complete(all);
    }

    void fail(Throwable why) {
        done.completeExceptionally(why);
    }

    static Listener silent() {
        return new Listener() {
            @Override
            public void onAck(String from) {}

            @Override
            public void onResponse(String from, @Nullable Bytes payload) {}

            @Override
            public void onDone() {}
        };
    }
}
