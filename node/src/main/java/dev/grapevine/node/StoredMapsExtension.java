package dev.grapevine.node;

import dev.grapevine.node.backing.StoredMaps;
import dev.grapevine.runtime.ExtensionHost;
import java.util.concurrent.CompletableFuture;

/** Lets the {@link StoredMaps} save before the node is suspended, and catch up after it. */
record StoredMapsExtension(StoredMaps maps) implements ExtensionHost.Extension {
    /** A leave saves them later, once the node takes no more writes. */
    @Override
    public CompletableFuture<?> beforeLeave() {
        return CompletableFuture.completedFuture(true);
    }

    @Override
    public CompletableFuture<?> beforeSuspend() {
        return maps.saveAll().handle((done, error) -> true);
    }

    @Override
    public void afterResume() {
        maps.reconcileSoon();
    }
}
