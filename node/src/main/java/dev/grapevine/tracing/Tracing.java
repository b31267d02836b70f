package dev.grapevine.tracing;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Connects a node to a tracing library. {@code grapevine-micrometer} and {@code grapevine-opentelemetry} each have one.
 *
 * <p>It is called on many threads, but never on the event loop. If it throws a {@link RuntimeException}, the node logs that
 * and goes on with the operation.
 */
@FunctionalInterface
public interface Tracing {
    /**
     * Starts a span. The parent of an {@linkplain Operation.Kind#isOutgoing outgoing} one is this thread's current span. That of
     * any other is in its {@linkplain Operation#headers headers}, if it has one.
     */
    Span start(Operation operation);

    /**
     * Captures this thread's context for a stage of one of the node's futures, or for the work under a lock, which run later.
     *
     * @return null outside a trace, which is the default
     */
    default @Nullable Snapshot capture() {
        return null;
    }

    /** A thread's context, which any thread may activate. */
    @FunctionalInterface
    interface Snapshot {
        /** Sets this thread's context. */
        Scope activate();
    }

    /** An operation that is under way. */
    interface Span {
        /** Returns the headers with which a receiver continues the trace. Called once, and only for an outgoing span. */
        Map<String, String> headers();

        /**
         * Sets this thread's context for the application's code: to this span for a handler, a listener or a job, and to the
         * parent of an outgoing span, after its end, for the stages that depend on its future.
         */
        Scope activate();

        /**
         * Ends the span. Called once, on any thread.
         *
         * @param error null if the operation has succeeded
         */
        void end(@Nullable Throwable error);
    }

    /** Restores a thread's context when that thread closes it. */
    @FunctionalInterface
    interface Scope extends AutoCloseable {
        @Override
        void close();
    }
}
