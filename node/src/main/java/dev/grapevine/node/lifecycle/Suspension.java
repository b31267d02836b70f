package dev.grapevine.node.lifecycle;

import static dev.grapevine.node.logging.OperatorLog.LOG;

import dev.grapevine.RejectedException;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.node.tasks.Waits;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.SocketDriver;
import dev.grapevine.runtime.Sockets;
import dev.grapevine.stack.Drain;
import dev.grapevine.transport.TransportMode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * Takes a node's sockets and files away and gives them back. The machine stays, and with it all that the application
 * holds. The protocols need nothing new for that, since they must survive a paused process anyway.
 */
public record Suspension(
        String name, TransportMode transport, Duration drainTimeout, Driver driver, NodeResources resources) {
    /** @param finishWork blocks until the work that needs the cluster has ended */
    public synchronized void suspend(Runnable finishWork) {
        if (!(driver instanceof SocketDriver sockets))
            throw new RejectedException(RejectionReason.UNSUPPORTED, "a simulated node cannot be suspended");
        if (driver.isSuspended()) return;
        Waits.throwIfClosed(driver, "suspend");
        finishWork.run();
        flush();
        sockets.suspend();
        resources.suspend(driver);
        LOG.info("{} is suspended", name);
    }

    private void flush() {
        try {
            Drain.Result result =
                    (Drain.Result) driver.command(new Drain.Flush(TimeUnit.NANOSECONDS.convert(drainTimeout)))
                            .join();
            if (!result.missing().isEmpty())
                LOG.warn("{} has writes that {} may not get before it resumes", name, result.missing());
        } catch (CompletionException e) {
            LOG.warn("{} could not pass on its latest writes: {}", name, String.valueOf(e.getCause()));
        }
    }

    public synchronized void resume() {
        if (!driver.isSuspended()) return;
        Waits.throwIfClosed(driver, "resume");
        try {
            Sockets sockets = Sockets.bindDualStack(driver.address(), transport);
            try {
                resources.resume(driver);
                ((SocketDriver) driver).resume(sockets);
            } catch (RuntimeException e) {
                sockets.close();
                throw e;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        LOG.info("{} has resumed on {}", name, driver.address());
    }

    /** Returns whether the node can reach the cluster, after resuming it if need be. */
    public boolean resumeToLeave() {
        try {
            resume();
            return true;
        } catch (UncheckedIOException | RejectedException e) {
            LOG.warn(
                    "{} closes without a graceful leave, and loses what it accepted while suspended: {}",
                    name,
                    e.getMessage());
            return false;
        }
    }
}
