package dev.grapevine.runtime;

import dev.grapevine.tracing.Operation;
import dev.grapevine.tracing.Tracing;
import dev.grapevine.tracing.Tracing.Scope;
import dev.grapevine.tracing.Tracing.Snapshot;
import dev.grapevine.tracing.Tracing.Span;
import dev.grapevine.wire.Headers;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a node's operations in the spans of its {@link Tracing}, whose faults never reach them. Hot paths ask {@link #traces}
 * first, so that they allocate nothing for a span that nobody wants. Thread-safe.
 */
public final class Spans {
    /** The attribute for the member at the other end. */
    public static final String PEER = "grapevine.peer";

    /** The application's code. */
    public interface Body<E extends Exception> {
        void run() throws E;
    }

    private static final Logger LOG = LoggerFactory.getLogger(Tracing.class);
    private static final long LOG_INTERVAL_NANOS = 60_000_000_000L;

    private final String node;
    private final Driver driver;
    private final @Nullable Tracing tracing;
    private volatile long nextLogNanos = Long.MIN_VALUE;

    public Spans(String node, Driver driver, @Nullable Tracing tracing) {
        this.node = node;
        this.driver = driver;
        this.tracing = tracing;
    }

    /** Returns whether the method, topic or job with this name is traced. Grapevine's own are not. */
    public boolean traces(String name) {
        return tracing != null && !name.startsWith("grapevine/") && !name.startsWith("grapevine.");
    }

    /**
     * Starts an outgoing operation in a span that ends with its future.
     *
     * @param headers the application's
     * @param sender gets the encoded headers, with those of the trace
     */
    @SuppressWarnings("FutureReturnValueIgnored") // the stage completes the result
    public <T> CompletableFuture<T> send(
            Operation.Kind kind,
            String name,
            Map<String, String> attributes,
            Map<String, String> headers,
            Function<byte[], CompletableFuture<T>> sender) {
        Headers.checkedSize(headers);
        Span span = start(kind, name, attributes, Headers.NONE);
        CompletableFuture<T> pending;
        try {
            pending = sender.apply(Headers.encode(merge(headers, span.headers())));
        } catch (RuntimeException e) {
            span.end(e);
            throw e;
        }
        if (pending.state() == Future.State.SUCCESS) {
            span.end(null);
            return pending;
        }
        CompletableFuture<T> result = driver.promise();
        pending.whenComplete((value, error) -> finish(span, result, value, error));
        return result;
    }

    private static <T> void finish(Span span, CompletableFuture<T> result, T value, @Nullable Throwable error) {
        Scope scope = () -> {};
        try {
            span.end(error instanceof CompletionException && error.getCause() != null ? error.getCause() : error);
            scope = span.activate();
        } finally { // even after an Error, since the caller would wait for ever
            if (error == null) result.complete(value);
            else result.completeExceptionally(error);
            scope.close();
        }
    }

    /** Adds the trace's headers, shortest first, so that large baggage does not displace the ids. */
    private Map<String, String> merge(Map<String, String> own, Map<String, String> ofTrace) {
        Map<String, String> merged = new HashMap<>(own);
        List<Map.Entry<String, String>> added = new ArrayList<>(new TreeMap<>(ofTrace).entrySet());
        added.sort(Comparator.comparingInt(header -> header.getValue().length()));
        for (Map.Entry<String, String> header : added) {
            String name = header.getKey();
            merged.put(name, header.getValue());
            try {
                Headers.checkedSize(merged);
            } catch (IllegalArgumentException e) {
                merged.remove(name);
                warn("leaving out the trace header " + name, e);
            }
        }
        return merged;
    }

    /** Runs the application's code in a span that continues the trace of these encoded headers. */
    public <E extends Exception> void run(
            Operation.Kind kind, String name, Map<String, String> attributes, byte[] headers, Body<E> body) throws E {
        Span span = start(kind, name, attributes, headers);
        Scope scope = span.activate();
        try (scope) {
            body.run();
        } catch (Throwable e) {
            span.end(e);
            throw e;
        }
        span.end(null);
    }

    /** Starts a span that the caller must end. It does nothing unless this {@link #traces} the name. */
    public Span start(Operation.Kind kind, String name, Map<String, String> attributes, byte[] headers) {
        try {
            if (tracing != null && traces(name))
                return new GuardedSpan(tracing.start(
                        new Operation(kind, name, allAttributes(kind, name, attributes), Headers.decode(headers))));
        } catch (RuntimeException e) {
            warn("cannot start a span", e);
        }
        return new GuardedSpan(null);
    }

    /** Returns this thread's trace context; null outside a trace. */
    public @Nullable Snapshot capture() {
        try {
            Snapshot context = tracing == null ? null : tracing.capture();
            if (context != null) return () -> activate(context);
        } catch (RuntimeException e) {
            warn("cannot capture a context", e);
        }
        return null;
    }

    private Scope activate(Snapshot context) {
        try {
            Scope scope = context.activate();
            return () -> close(scope);
        } catch (RuntimeException e) {
            warn("cannot activate a context", e);
            return () -> {};
        }
    }

    private void close(Scope scope) {
        try {
            scope.close();
        } catch (RuntimeException e) {
            warn("cannot close a scope", e);
        }
    }

    private Map<String, String> allAttributes(Operation.Kind kind, String name, Map<String, String> specific) {
        Map<String, String> all = new TreeMap<>(specific);
        all.put("grapevine.member", node);
        all.putAll(
                switch (kind) {
                    case RPC_CLIENT, RPC_SERVER -> Map.of("rpc.system.name", "grapevine", "rpc.method", name);
                    case TOPIC_PUBLISH, TOPIC_PROCESS ->
                        Map.of(
                                "messaging.system",
                                "grapevine",
                                "messaging.destination.name",
                                name,
                                "messaging.operation.name",
                                kind.isOutgoing() ? "publish" : "process");
                    case JOB_TRIGGER, JOB_RUN -> Map.of("grapevine.job.name", name);
                });
        return Collections.unmodifiableMap(all);
    }

    private void warn(String what, RuntimeException error) {
        if (driver.nowNanos() < nextLogNanos) return;
        nextLogNanos = driver.nowNanos() + LOG_INTERVAL_NANOS;
        LOG.warn("{}: {}; faults of tracing are logged once a minute", node, what, error);
    }

    /** Logs what a span throws. */
    private final class GuardedSpan implements Span {
        private final @Nullable Span span;

        GuardedSpan(@Nullable Span span) {
            this.span = span;
        }

        @Override
        public Map<String, String> headers() {
            try {
                if (span != null) return Map.copyOf(span.headers());
            } catch (RuntimeException e) {
                warn("cannot get the headers of a span", e);
            }
            return Map.of();
        }

        @Override
        public Scope activate() {
            return span == null ? () -> {} : Spans.this.activate(span::activate);
        }

        @Override
        public void end(@Nullable Throwable error) {
            try {
                if (span != null) span.end(error);
            } catch (RuntimeException e) {
                warn("cannot end a span", e);
            }
        }
    }
}
