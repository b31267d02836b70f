package dev.grapevine.serf.node;

import dev.grapevine.serf.types.Bytes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A query sent by this node, with its acks and responses. Thread-safe. */
public final class SerfQuery {
    /**
     * The result of a query.
     *
     * @param acks the nodes that acknowledged it, in order of arrival; empty unless acks were requested
     * @param responses the payloads by node, in order of arrival; an empty response is {@link Bytes#EMPTY}
     */
    public record Result(List<String> acks, Map<String, Bytes> responses) {}

    /** Receives acks and responses as they arrive. Called in order, one at a time. */
    public interface Listener {
        /** Called when a node acknowledges the query. */
        void onAck(String from);

        /** Called when a node responds. */
        void onResponse(String from, @Nullable Bytes payload);

        /** Called last, when the query times out. */
        void onDone();
    }

    private final Listener listener;
    private final List<String> acks = new ArrayList<>();
    private final Map<String, Bytes> responses = new LinkedHashMap<>();
    private final CompletableFuture<Result> done = new CompletableFuture<>();

    SerfQuery(Listener listener) {
        this.listener = listener;
    }

    /** Returns a future that completes with all acks and responses when the query times out. */
    public CompletableFuture<Result> result() {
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
        Result result;
        synchronized (acks) {
            result = new Result(List.copyOf(acks), new LinkedHashMap<>(responses));
        }
        listener.onDone();
        done.complete(result);
    }

    void fail(Throwable cause) {
        done.completeExceptionally(cause);
    }

    static Listener noOpListener() {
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
