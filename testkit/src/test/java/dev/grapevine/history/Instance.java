package dev.grapevine.history;

import dev.grapevine.Grapevine;

/** One process, from its start to its end. A restart creates a new instance, under the same name or a new one. */
final class Instance {
    static final double NEVER = Double.POSITIVE_INFINITY;

    final int id;
    final int host;
    final Grapevine node;
    final String name;
    final boolean opensRings;
    final double startedAt;
    double readyAt = NEVER;
    double closingAt = NEVER;
    double endedAt = NEVER;

    /** Whether it is paused or suspended, so that none of its code may run. */
    boolean frozen;

    /** Its slow listeners block until then. */
    double slowUntil;

    Instance(int id, int host, Grapevine node, boolean opensRings, double startedAt) {
        this.id = id;
        this.host = host;
        this.node = node;
        this.name = node.name();
        this.opensRings = opensRings;
        this.startedAt = startedAt;
    }

    /** Returns whether it has not ended. In a finished history, these are the survivors. */
    boolean isRunning() {
        return endedAt == NEVER;
    }

    /** Returns whether its application may make calls now. */
    boolean isActive() {
        return isRunning() && closingAt == NEVER && !frozen;
    }

    boolean isReady() {
        return readyAt != NEVER;
    }

    boolean runsThroughout(double from, double to) {
        return startedAt <= from && Math.min(closingAt, endedAt) > to;
    }

    @Override
    public String toString() {
        return name + "#" + id;
    }
}
