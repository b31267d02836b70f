package dev.grapevine.agent.http;

import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http.HttpParser;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.internal.HttpConnection;
import org.eclipse.jetty.util.component.AbstractLifeCycle;

/**
 * Closes connections that take too long to send a request (slowloris). Jetty itself has only an idle timeout, which
 * every received byte resets.
 */
final class RequestTimeout extends AbstractLifeCycle {
    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("http-request-timeout").factory());
    private final ServerConnector connector;
    private final long timeoutNanos;

    RequestTimeout(ServerConnector connector, Duration timeout) {
        this.connector = connector;
        this.timeoutNanos = timeout.toNanos();
    }

    @Override
    protected void doStart() {
        scheduler.scheduleWithFixedDelay(this::closeExpired, timeoutNanos, timeoutNanos / 4, TimeUnit.NANOSECONDS);
    }

    @Override
    protected void doStop() {
        scheduler.shutdownNow();
    }

    private void closeExpired() {
        for (EndPoint endPoint : connector.getConnectedEndPoints()) {
            Connection connection = endPoint.getConnection();
            if (connection instanceof SslConnection tls)
                connection = tls.getSslEndPoint().getConnection();
            if (connection instanceof HttpConnection http && isExpired(http)) endPoint.close();
        }
    }

    private boolean isExpired(HttpConnection connection) {
        HttpParser parser = connection.getParser();
        // Before the first request, this also covers a stalled TLS handshake.
        if (parser.isStart())
            return connection.getMessagesIn() == 0
                    && TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis() - connection.getCreatedTimeStamp())
                            > timeoutNanos;
        return (parser.inHeaderState() || parser.inContentState())
                && System.nanoTime() - parser.getBeginNanoTime() > timeoutNanos;
    }
}
