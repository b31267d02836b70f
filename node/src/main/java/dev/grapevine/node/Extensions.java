package dev.grapevine.node;

import dev.grapevine.RejectedException;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.ExtensionHost.Extension;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Holds the extensions of a node, and lets them finish before it leaves. */
final class Extensions {
    private final Driver driver;
    private final Map<String, Extension> attached = new LinkedHashMap<>(); // guarded by this
    private @Nullable CompletableFuture<Void> finished; // guarded by this

    Extensions(Driver driver) {
        this.driver = driver;
    }

    synchronized Extension attach(String name, Supplier<Extension> factory) {
        if (finished != null && !attached.containsKey(name))
            throw new RejectedException(RejectionReason.CLOSED, "cannot open " + name + ": the node is leaving");
        return attached.computeIfAbsent(name, absent -> factory.get());
    }

    synchronized List<Extension> all() {
        return List.copyOf(attached.values());
    }

    /** Completes normally once all extensions are ready for the leave. Idempotent. */
    synchronized CompletableFuture<Void> finish() {
        if (finished == null) {
            CompletableFuture<Void> all = driver.promise();
            finished = all;
            CompletableFuture.allOf(attached.values().stream()
                            .map(Extension::beforeLeave)
                            .toArray(CompletableFuture<?>[]::new))
                    .whenComplete((done, error) -> all.complete(null));
        }
        return finished;
    }
}
