package dev.grapevine.history;

import java.util.Objects;

/** An invocation and, once its future has completed, its result or error. */
final class Call<T> {
    final Event<T> invocation;
    final Instance caller;
    final T operation;
    final double invokedAt;
    double endedAt = Instance.NEVER;
    Object result;
    Throwable error;

    Call(Event<T> invocation) {
        this.invocation = invocation;
        this.caller = invocation.instance();
        this.operation = invocation.fact();
        this.invokedAt = invocation.at();
    }

    boolean succeeded() {
        return endedAt != Instance.NEVER && error == null;
    }

    String outcome() {
        if (endedAt == Instance.NEVER) return "never completed";
        return error == null ? "ok " + Objects.toString(result, "") : "failed: " + error;
    }
}
