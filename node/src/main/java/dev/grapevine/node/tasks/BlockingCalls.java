package dev.grapevine.node.tasks;

import org.jspecify.annotations.Nullable;

/** Runs a node's calls to external systems, each on a thread of its own, so that one that hangs can be interrupted. */
public record BlockingCalls(String node, boolean isSimulated) {
    /** Starts a task, and returns its thread. In a simulation it runs the task, and returns null. */
    public @Nullable Thread spawn(String purpose, Runnable task) {
        if (!isSimulated)
            return Thread.ofPlatform().daemon().name(node + "-" + purpose).start(task);
        task.run();
        return null;
    }

    /** Returns the failure of a call as one line. */
    public static String describe(@Nullable Throwable error) {
        String text = String.valueOf(error);
        Throwable cause = error == null ? null : error.getCause();
        if (cause != null && !text.contains(String.valueOf(cause.getMessage()))) text += ", caused by " + cause;
        return text.replaceAll("\\s*\\R\\s*", " ");
    }
}
