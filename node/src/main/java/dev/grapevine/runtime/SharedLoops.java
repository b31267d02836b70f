package dev.grapevine.runtime;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A reference-counted pool of event loops: one per node, up to one per CPU core. A loop stops when its last node does.
 * Thread-safe.
 */
final class SharedLoops {
    static final SharedLoops OF_PROCESS = new SharedLoops(Runtime.getRuntime().availableProcessors());

    private final int most;
    private final Map<Loop, Integer> users = new LinkedHashMap<>(); // guarded by this
    private int started; // guarded by this

    SharedLoops(int most) {
        this.most = most;
    }

    /** Returns the least loaded event loop, or a new one. The caller must {@link #release} it once. */
    synchronized Loop take() throws IOException {
        Loop least = null;
        int fewest = Integer.MAX_VALUE;
        int open = 0;
        for (Map.Entry<Loop, Integer> each : users.entrySet()) {
            if (!each.getKey().isOpen()) continue; // it crashed
            open++;
            if (each.getValue() >= fewest) continue;
            least = each.getKey();
            fewest = each.getValue();
        }
        if (least == null || open < most) least = Loop.start("grapevine-loop-" + started++);
        users.put(least, users.getOrDefault(least, 0) + 1);
        return least;
    }

    void release(Loop loop) {
        synchronized (this) {
            if (users.merge(loop, -1, Integer::sum) > 0) return;
            users.remove(loop);
        }
        loop.close();
    }
}
