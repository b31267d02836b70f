package dev.grapevine.runtime;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A reference-counted pool of event loops: one per node, up to one per CPU core. A loop stops when its last node does.
 * Thread-safe.
 */
final class EventLoopPool {
    static final EventLoopPool DEFAULT = new EventLoopPool(Runtime.getRuntime().availableProcessors());

    private final int maxLoops;
    private final Map<EventLoop, Integer> users = new LinkedHashMap<>(); // guarded by this
    private int started; // guarded by this

    EventLoopPool(int maxLoops) {
        this.maxLoops = maxLoops;
    }

    /** Returns the least loaded event loop, or a new one. The caller must {@link #release} it once. */
    synchronized EventLoop acquire() throws IOException {
        EventLoop leastLoaded = null;
        int fewest = Integer.MAX_VALUE;
        int open = 0;
        for (Map.Entry<EventLoop, Integer> entry : users.entrySet()) {
            if (!entry.getKey().isOpen()) continue; // it crashed
            open++;
            if (entry.getValue() >= fewest) continue;
            leastLoaded = entry.getKey();
            fewest = entry.getValue();
        }
        if (leastLoaded == null || open < maxLoops) leastLoaded = EventLoop.start("grapevine-loop-" + started++);
        users.put(leastLoaded, users.getOrDefault(leastLoaded, 0) + 1);
        return leastLoaded;
    }

    void release(EventLoop loop) {
        synchronized (this) {
            if (users.merge(loop, -1, Integer::sum) > 0) return;
            users.remove(loop);
        }
        loop.close();
    }
}
