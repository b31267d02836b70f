package dev.grapevine.testkit.faults;

import dev.grapevine.testkit.history.History;

/**
 * Repeats an action at an interval that grows with the time since the last change, so that a fault of days costs only a
 * few hundred repetitions more than one of a minute.
 */
final class Pacer {
    /** The interval is at least this share of the time since the last change. */
    private static final double SHARE = 0.01;

    private final Cluster cluster;
    private final double seconds;
    private final Runnable action;
    private double changedAt;
    private double dueAt = History.NEVER;

    Pacer(Cluster cluster, double seconds, Runnable action) {
        this.cluster = cluster;
        this.seconds = seconds;
        this.action = action;
        onChange();
    }

    /** Goes back to the shortest interval. */
    void onChange() {
        changedAt = cluster.history.now();
        if (dueAt > changedAt + seconds) schedule(seconds);
    }

    private void schedule(double delay) {
        double at = cluster.history.now() + delay;
        dueAt = at;
        cluster.after(delay, () -> {
            if (dueAt != at) return;
            schedule(Math.max(seconds, SHARE * (at - changedAt)));
            action.run();
        });
    }
}
