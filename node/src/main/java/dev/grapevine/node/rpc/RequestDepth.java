package dev.grapevine.node.rpc;

/**
 * Tracks how deep in a chain of RPC requests the current thread is. Requests of different depths do not queue behind
 * each other. A handler only waits for deeper requests, so no cycle of waits can form, not even between two chains.
 */
final class RequestDepth {
    private static final ThreadLocal<Integer> CURRENT = ThreadLocal.withInitial(() -> 0);

    private RequestDepth() {}

    /** Returns the depth of a request that this thread sends now; 0 outside a handler. */
    static int current() {
        return CURRENT.get();
    }

    /** Returns the depth of the requests that the handler of a request of this depth sends. */
    static int below(int depth) {
        return depth == Integer.MAX_VALUE ? 1 : depth + 1; // handlers that do not wait can pass a request on for ever
    }

    /** Runs a task whose requests have this depth. */
    static void run(int depth, Runnable task) {
        int before = current();
        CURRENT.set(depth);
        try {
            task.run();
        } finally {
            CURRENT.set(before);
        }
    }
}
