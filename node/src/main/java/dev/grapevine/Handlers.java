package dev.grapevine;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.rpc.RpcProtocol;
import dev.grapevine.rpc.RpcStatus;
import dev.grapevine.runtime.Driver;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Implements calls between members. The calls of one member run one after another and those of different members in
 * parallel, never on the thread of the listeners.
 */
final class Handlers {
    private static final long AGAIN_NANOS = 50_000_000;

    private static final long BRIEF_NANOS = 250_000;
    // No call counts for more, since a thread that loses its processor makes a brief handler look long.
    private static final long LONG_NANOS = 1_000_000;

    // The machine limits only calls whose callers still wait. Behind a handler that hangs, the others pile up here.
    private static final long MOST_WAITING_BYTES = 128 << 20;
    private static final long CALL_BYTES = 2_048; // besides the payload

    private final Driver driver;
    private final Lanes lanes;
    private final Rings rings;
    private final Map<String, Consumer<? super Call>> handlers = new ConcurrentHashMap<>();
    private final AtomicLong waitingBytes = new AtomicLong();
    private volatile long usualNanos = LONG_NANOS; // how long a handler takes, on average

    Handlers(Driver driver, Rings rings) {
        this.driver = driver;
        this.lanes = new Lanes(task -> (usualNanos < BRIEF_NANOS ? driver.briefWork() : driver.work()).execute(task));
        this.rings = rings;
    }

    /** @param key whose owner the caller looks for; empty if it named the member */
    CompletableFuture<Query.Answer> call(String member, String handler, String key, byte[] payload, Duration timeout) {
        Objects.requireNonNull(member, "the member is null");
        Objects.requireNonNull(handler, "the handler's name is null");
        RpcCommand call = new RpcCommand.Request(member, handler, key, payload.clone(), NANOSECONDS.convert(timeout));
        return driver.command(call, answer -> {
            RpcProtocol.Result result = (RpcProtocol.Result) answer;
            if (result.status() == RpcStatus.OK) return new Query.Answer(member, result.payload());
            throw new CallException(
                    member,
                    handler,
                    CallException.Reason.valueOf(result.status().name()),
                    new String(result.payload(), StandardCharsets.UTF_8));
        });
    }

    /** Calls the present owner of a key, again and again while the key moves. */
    CompletableFuture<Query.Answer> callOwner(Ring ring, String key, byte[] payload, long untilNanos) {
        String owner = ring.owner(key).orElse(null);
        if (owner == null) return CompletableFuture.failedFuture(new CallException(ring, key));
        Duration left = Duration.ofNanos(Math.max(1, untilNanos - driver.nowNanos()));
        return call(owner, ring.name(), key, payload, left).exceptionallyCompose(failed -> {
            Throwable cause = failed instanceof CompletionException ? failed.getCause() : failed;
            boolean moves = cause instanceof CallException call
                    && (call.reason() == CallException.Reason.NOT_OWNER
                            || call.reason() == CallException.Reason.GONE
                            || call.reason() == CallException.Reason.RESTARTED);
            if (!moves || untilNanos - driver.nowNanos() < AGAIN_NANOS) return CompletableFuture.failedFuture(failed);
            // The caller's code may follow at once. It must not block the one thread of all timeouts.
            return driver.<Void>promise()
                    .completeOnTimeout(null, AGAIN_NANOS, NANOSECONDS)
                    .thenComposeAsync(nothing -> callOwner(ring, key, payload, untilNanos), driver.work());
        });
    }

    Subscription handle(String name, Consumer<? super Call> handler) {
        RpcProtocol.checkHandler(name);
        if (handlers.putIfAbsent(name, handler) != null)
            throw new IllegalStateException("there is a handler for " + name + " already: close that first");
        try {
            if (!driver.post(new RpcCommand.SetHandler(name, true))
                    && !driver.closed().isDone())
                throw new RejectedExecutionException("too many commands wait: add the handler " + name + " later");
            driver.read(() -> name); // waits until the machine knows the handler, so that the next call finds it
        } catch (RejectedExecutionException overloaded) {
            handlers.remove(name);
            throw overloaded;
        }
        return () -> {
            if (handlers.remove(name, handler)) driver.post(new RpcCommand.SetHandler(name, false));
        };
    }

    /** Called on the loop. */
    void called(RequestReceived called) {
        long bytes = CALL_BYTES + called.payload().length;
        if (waitingBytes.get() + bytes > MOST_WAITING_BYTES) {
            new Call(called, driver).busy();
            return;
        }
        waitingBytes.addAndGet(bytes);
        lanes.execute(called.sender(), () -> {
            waitingBytes.addAndGet(-bytes);
            handle(called);
        });
    }

    private void handle(RequestReceived called) {
        long begin = driver.nowNanos();
        // The caller has stopped waiting. A member that is behind would never catch up if it handled such calls.
        if (begin - driver.startNanos() >= called.deadlineNanos()) return;
        Call call = new Call(called, driver);
        Ring ring = called.key().isEmpty() ? null : rings.known(called.handler());
        if (ring != null && !ring.beginCall(called.key())) {
            call.notOwner();
            return;
        }
        Consumer<? super Call> handler = handlers.get(called.handler());
        try {
            if (handler == null) throw new IllegalStateException("the handler was closed");
            handler.accept(call);
            call.done();
        } catch (RuntimeException fault) {
            call.failed(fault); // this informs the caller
        } catch (Error fault) {
            call.failed(fault);
            throw fault;
        } finally {
            if (ring != null) ring.endCall(called.key());
        }
        long usual = usualNanos;
        long tookNanos = Math.min(driver.nowNanos() - begin, LONG_NANOS);
        usualNanos = usual + (tookNanos - usual) / 16; // an update may get lost
    }
}
