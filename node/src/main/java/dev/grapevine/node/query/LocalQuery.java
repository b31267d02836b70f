package dev.grapevine.node.query;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Query;
import dev.grapevine.RejectedException;
import dev.grapevine.Response;
import dev.grapevine.Subscription;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.node.listeners.ListenerRegistry;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.tasks.Waits;
import dev.grapevine.protocol.TimedOut;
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
 * Turns the calls of a query into commands.
 *
 * @param timeout zero for the default
 */
public record LocalQuery<Q, R>(
        Driver driver,
        MemberList members,
        ListenerRegistry listeners,
        String name,
        CheckedCodec<Q> requests,
        CheckedCodec<R> responses,
        Map<String, String> tags,
        Duration timeout)
        implements Query<Q, R> {
    public LocalQuery {
        QueryProtocol.checkName(name);
    }

    @Override
    public Subscription onRequest(Consumer<? super Request<Q, R>> listener, LongConsumer onLost) {
        Objects.requireNonNull(listener, "listener must not be null");
        Objects.requireNonNull(onLost, "onLost must not be null");
        Waits.throwIfClosed(driver, "register handler " + name);
        members.requireFull("queries");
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
        return new LocalQuery<>(driver, members, listeners, name, requests, responses, filter, timeout);
    }

    @Override
    public Query<Q, R> timeout(Duration timeout) {
        if (!timeout.isPositive()) throw new IllegalArgumentException("timeout must be positive: " + timeout);
        QueryProtocol.checkTimeout(Waits.toNanos(timeout));
        return new LocalQuery<>(driver, members, listeners, name, requests, responses, tags, timeout);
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
                .thenApply(reply -> {
                    if (reply instanceof TimedOut timedOut)
                        throw new ClusterTimeoutException(
                                "query " + name + " timed out: " + timedOut.reason(), timedOut.missing());
                    return decode((QueryProtocol.Result) reply);
                });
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
