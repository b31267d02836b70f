package dev.grapevine.node.rpc;

/**
 * Tracks how deep in a chain of RPC requests the current thread is. A handler only waits for deeper requests, and those never
 * wait for a handler that has sent one. So no cycle of waits can form, not even between two chains.
 */
final class RequestDepth {
    private record Position(int depth, Runnable onSend) {}

    private static final Runnable NOTHING = () -> {};
    private static final ThreadLocal<Position> CURRENT = ThreadLocal.withInitial(() -> new Position(0, NOTHING));

    private RequestDepth() {}

    /** Notes that this thread sends a request, and returns its depth; 0 outside a handler. */
    static int onSend() {
        Position position = CURRENT.get();
        position.onSend.run();
        return position.depth;
    }

    /** Returns the depth of the requests that the handler of a request of this depth sends. */
    static int below(int depth) {
        return depth == Integer.MAX_VALUE ? 1 : depth + 1; // handlers that do not wait can pass a request on for ever
    }

    /** Runs a task whose requests have this depth. */
    static void run(int depth, Runnable task) {
        run(depth, NOTHING, task);
    }

    /** Like {@link #run(int, Runnable)}, and calls {@code onSend} before each of them. */
    static void run(int depth, Runnable onSend, Runnable task) {
        Position before = CURRENT.get();
        CURRENT.set(new Position(depth, onSend));
        try {
            task.run();
        } finally {
            CURRENT.set(before);
        }
    }
}
