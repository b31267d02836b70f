package dev.grapevine.node.query;

import dev.grapevine.Query;
import dev.grapevine.RejectedException;
import dev.grapevine.Response;
import dev.grapevine.Subscription;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.node.listeners.ListenerRegistry;
import dev.grapevine.node.tasks.Waits;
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

/** Turns the calls of a query into commands. */
public final class LocalQuery<Q, R> implements Query<Q, R> {
    private final Driver driver;
    private final ListenerRegistry listeners;
    private final String name;
    private final CheckedCodec<Q> requests;
    private final CheckedCodec<R> responses;
    private final Map<String, String> tags;
    private final Duration timeout; // zero for the default

    public LocalQuery(
            Driver driver,
            ListenerRegistry listeners,
            String name,
            CheckedCodec<Q> requests,
            CheckedCodec<R> responses) {
        this.driver = driver;
        this.listeners = listeners;
        QueryProtocol.checkName(name);
        this.name = name;
        this.requests = requests;
        this.responses = responses;
        this.tags = Map.of();
        this.timeout = Duration.ZERO;
    }

    private LocalQuery(LocalQuery<Q, R> query, Map<String, String> tags, Duration timeout) {
        this.driver = query.driver;
        this.listeners = query.listeners;
        this.name = query.name;
        this.requests = query.requests;
        this.responses = query.responses;
        this.tags = tags;
        this.timeout = timeout;
    }

    @Override
    public Subscription onRequest(Consumer<? super Request<Q, R>> listener, LongConsumer onLost) {
        Objects.requireNonNull(listener, "listener must not be null");
        Objects.requireNonNull(onLost, "onLost must not be null");
        Waits.throwIfClosed(driver, "register handler " + name);
        return listeners.add(
                QueryReceived.class,
                received -> received.name().equals(name),
                received -> CheckedCodec.skippingFailure(
                                () -> new IncomingQuery<>(received, driver, requests, responses))
                        .ifPresent(listener),
                onLost);
    }

    @Override
    public Query<Q, R> tag(String key, String value) {
        Map<String, String> filter = new LinkedHashMap<>(tags);
        filter.put(key, value);
        QueryProtocol.checkTags(filter);
        return new LocalQuery<>(this, filter, timeout);
    }

    @Override
    public Query<Q, R> timeout(Duration timeout) {
        if (!timeout.isPositive()) throw new IllegalArgumentException("timeout must be positive: " + timeout);
        QueryProtocol.checkTimeout(Waits.toNanos(timeout));
        return new LocalQuery<>(this, tags, timeout);
    }

    @Override
    public CompletableFuture<Result<R>> send(Q request) {
        byte[] payload = requests.encode(null, request).clone();
        try {
            QueryProtocol.checkPayload("query", payload.length);
        } catch (CommandRejectedException e) {
            return driver.failed(new RejectedException(e.reason(), e.getMessage()));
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
