package dev.grapevine.node.lifecycle;

import static dev.grapevine.node.logging.OperatorLog.LOG;

import dev.grapevine.Arbiter;
import dev.grapevine.BackingStore;
import dev.grapevine.RejectedException;
import dev.grapevine.SeedProvider;
import dev.grapevine.Subscription;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.node.storage.NodeStore;
import dev.grapevine.recorder.Recorder;
import dev.grapevine.runtime.Driver;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The files and JMX registration of a node, released when it stops. Thread-safe. */
public final class NodeResources {
    private final String name;
    private final @Nullable NodeStore store;
    private final @Nullable Recorder recorder;
    private final List<Runnable> disconnects = new ArrayList<>();
    private @Nullable Subscription bean; // guarded by this, like everything below
    private @Nullable RejectedException closeFailure;
    private boolean released;

    public NodeResources(
            String name,
            List<SeedProvider> providers,
            @Nullable Arbiter arbiter,
            @Nullable BackingStore backingStore,
            @Nullable NodeStore store,
            @Nullable Recorder recorder) {
        this.name = name;
        this.store = store;
        this.recorder = recorder;
        for (SeedProvider provider : providers) disconnects.add(provider::disconnect);
        if (arbiter != null) disconnects.add(arbiter::disconnect);
        if (backingStore != null) disconnects.add(backingStore::disconnect);
    }

    /** Closes all files and outside connections until {@link #resume}. */
    void suspend(Driver driver) {
        disconnect();
        if (recorder != null) recorder.suspend();
        if (store != null) store.suspend(driver);
    }

    void resume(Driver driver) {
        if (store != null) store.resume(driver);
        if (recorder != null) recorder.resume();
    }

    /** Calls application code. */
    public void disconnect() {
        for (Runnable disconnect : disconnects) {
            try {
                disconnect.run();
            } catch (Exception e) { // one in Kotlin may throw a checked exception
                LOG.warn("{}: a seed provider, the arbiter or the backing store failed to disconnect", name, e);
            }
        }
    }

    /** Registers a JMX bean until the release, unless that is over. */
    public synchronized void publishMBean(Supplier<Subscription> registration) {
        if (!released) bean = registration.get();
    }

    /** Releases everything. Idempotent; a concurrent caller blocks until it is done. */
    public synchronized void release() {
        if (released) return;
        released = true;
        if (bean != null) bean.close();
        if (recorder != null) recorder.close();
        try {
            if (store != null) store.close();
        } catch (UncheckedIOException e) {
            LOG.error("{} closed, but its last changes could not be persisted", name, e);
            closeFailure =
                    new RejectedException(RejectionReason.STORAGE, String.valueOf(e.getMessage()), e.getCause(), null);
        }
    }

    /** Rethrows the failure of the final write in {@link #release}, if any. */
    public synchronized void throwIfCloseFailed() {
        if (closeFailure != null) throw closeFailure;
    }
}
