package dev.grapevine;

import dev.grapevine.recorder.Recorder;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** What a node holds besides its sockets, and frees when it has stopped: its files and its name in JMX. Thread-safe. */
final class Resources {
    private final String name;
    private final @Nullable NodeStore store;
    private final @Nullable Recorder recorder;
    private @Nullable NodeBean bean; // guarded by this, like everything below
    private @Nullable UncheckedIOException unstored;
    private boolean released;

    Resources(String name, @Nullable NodeStore store, @Nullable Recorder recorder) {
        this.name = name;
        this.store = store;
        this.recorder = recorder;
    }

    /** The node's files; null if it has no directory. */
    @Nullable
    NodeStore store() {
        return store;
    }

    synchronized void publishMBean(Grapevine node) {
        if (!released) bean = new NodeBean(node);
    }

    /** Frees everything once. A second caller waits until that is done. */
    synchronized void release() {
        if (released) return;
        released = true;
        if (bean != null) bean.close();
        if (recorder != null) recorder.close();
        try {
            if (store != null) store.close();
        } catch (UncheckedIOException refused) {
            LoggerFactory.getLogger(Grapevine.class)
                    .error("{} is closed, and its last changes are not stored", name, refused);
            unstored = refused;
        }
    }

    /** @throws UncheckedIOException if {@link #release} could not store the last changes */
    synchronized void checkStored() {
        if (unstored != null) throw unstored;
    }
}
