package dev.grapevine.agent.http;

import java.io.IOException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.io.AbstractEndPoint;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;

/**
 * Interrupts the thread of a waiting request when its client disconnects. Jetty does not read from a connection while it
 * handles a request, and so would not notice until the response is written.
 *
 * <p>A pipelined request counts as a disconnect too, since a byte of it has been consumed. The connection must be closed
 * after the response, and the client then repeats that request (RFC 9112, section 9.3.2).
 */
final class DisconnectWatch implements Callback {
    private final AbstractEndPoint endPoint;
    private final Thread waiter = Thread.currentThread();
    private boolean stopped; // guarded by this
    private boolean disconnected; // guarded by this

    DisconnectWatch(AbstractEndPoint endPoint) {
        this.endPoint = endPoint;
    }

    synchronized void start() {
        if (endPoint.isOpen()) endPoint.tryFillInterested(this);
        else disconnect();
    }

    /** Called when the connection is readable. */
    @Override
    public synchronized void succeeded() {
        if (stopped) return;
        try {
            if (endPoint.fill(BufferUtil.allocate(1)) == 0) start();
            else disconnect();
        } catch (IOException reset) {
            disconnect();
        }
    }

    @Override
    public synchronized void failed(Throwable failure) {
        if (stopped) return;
        if (failure instanceof TimeoutException) start(); // the idle timeout does not apply to a waiting request
        else disconnect();
    }

    private void disconnect() {
        disconnected = true;
        waiter.interrupt();
    }

    /** Returns the connection to Jetty, and whether the client has disconnected. Only the waiter may call it. */
    synchronized boolean stop() {
        stopped = true;
        endPoint.getFillInterest().onFail(new CancellationException());
        if (disconnected) Thread.interrupted();
        return disconnected;
    }
}
