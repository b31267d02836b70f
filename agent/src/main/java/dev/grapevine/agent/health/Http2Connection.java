package dev.grapevine.agent.health;

import dev.grapevine.Service.Health;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;
import org.eclipse.jetty.http2.ErrorCode;
import org.eclipse.jetty.http2.api.Session;
import org.eclipse.jetty.http2.client.HTTP2Client;
import org.eclipse.jetty.http2.frames.GoAwayFrame;
import org.eclipse.jetty.http2.frames.PingFrame;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP/2 connection for one run of a check. The JDK's client cannot do this: it has no trailers, no pings, and no
 * HTTP/2 without TLS or an upgrade.
 */
final class Http2Connection implements Session.Listener {
    /** What a check does on the connection. */
    @FunctionalInterface
    interface Exchange {
        /** Starts the exchange, which completes {@code result}. */
        void start(Session session, CompletableFuture<CheckResult> result);
    }

    private final CompletableFuture<CheckResult> result = new CompletableFuture<>();
    private final @Nullable CheckResult onPong;

    private Http2Connection(@Nullable CheckResult onPong) {
        this.onPong = onPong;
    }

    /** Runs an H2PING check, which passes if the server answers a PING frame. */
    static CheckResult ping(CheckSpec spec) throws IOException, InterruptedException {
        return run(
                spec,
                Target.parse(String.valueOf(spec.h2ping())),
                !Boolean.FALSE.equals(spec.h2pingUseTls()),
                new CheckResult(Health.PASSING, "HTTP/2 ping was answered"),
                (session, result) ->
                        session.ping(new PingFrame(false), Callback.from(() -> {}, result::completeExceptionally)));
    }

    /** @param onPong the result if the server answers a PING frame; null if the exchange sends none */
    static CheckResult run(
            CheckSpec spec, Target target, boolean useTls, @Nullable CheckResult onPong, Exchange exchange)
            throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + spec.timeoutDuration().toNanos();
        String name = Tls.serverName(spec, target);
        return target.tryAddresses(deadlineNanos, (address, connectMillis) -> {
            HTTP2Client client = new HTTP2Client();
            try {
                SslContextFactory.Client tls = useTls ? new SslContextFactory.Client() : null;
                if (tls != null) {
                    tls.setSslContext(Tls.context(spec));
                    client.addBean(tls);
                }
                client.setConnectTimeout(connectMillis);
                client.setIdleTimeout(Target.remainingMillis(deadlineNanos) + 1_000L);
                start(client);
                // Jetty takes the name to send and to verify from the address.
                InetAddress named =
                        InetAddress.getByAddress(name, address.getAddress().getAddress());
                Http2Connection connection = new Http2Connection(onPong);
                Session session = await(
                        client.connect(tls, new InetSocketAddress(named, address.getPort()), connection),
                        deadlineNanos);
                exchange.start(session, connection.result);
                CheckResult result = await(connection.result, deadlineNanos);
                session.close(ErrorCode.NO_ERROR.code, null, Callback.NOOP);
                return result;
            } finally {
                LifeCycle.stop(client);
            }
        });
    }

    private static void start(HTTP2Client client) {
        QueuedThreadPool threads = new QueuedThreadPool(4, 1);
        threads.setName("http2-check");
        threads.setDaemon(true);
        threads.setReservedThreads(0);
        client.setExecutor(threads);
        client.setScheduler(new ScheduledExecutorScheduler("http2-check-timer", true));
        client.setSelectors(1);
        // Direct buffers would stay allocated until a full collection.
        client.setUseInputDirectByteBuffers(false);
        client.setUseOutputDirectByteBuffers(false);
        LifeCycle.start(client);
    }

    private static <T> T await(CompletableFuture<T> future, long deadlineNanos)
            throws IOException, InterruptedException {
        try {
            return future.get(Target.remainingMillis(deadlineNanos), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            throw new SocketTimeoutException();
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNull(e.getCause());
            if (cause instanceof IOException io && io.getMessage() != null) throw io;
            throw new IOException(
                    "the server closed the connection; check that it speaks HTTP/2, and the TLS setting", cause);
        }
    }

    @Override
    public void onPing(Session session, PingFrame frame) {
        if (onPong != null && frame.isReply()) result.complete(onPong);
    }

    @Override
    public void onClose(Session session, GoAwayFrame frame, Callback callback) {
        result.completeExceptionally(new IOException());
        callback.succeeded();
    }

    @Override
    public void onFailure(Session session, Throwable failure, Callback callback) {
        result.completeExceptionally(failure instanceof SSLException ? failure : new IOException(null, failure));
        callback.succeeded();
    }
}
