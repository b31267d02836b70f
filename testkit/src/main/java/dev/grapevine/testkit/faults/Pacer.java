package dev.grapevine.testkit.faults;

import dev.grapevine.testkit.history.History;

/**
 * Repeats an action at an interval that grows with the time since the last change, so that a fault of days costs only a
 * few hundred repetitions more than one of a minute.
 */
final class Pacer {
    private final Cluster cluster;
    private final double seconds;
    private final double share;
    private final double maxSeconds;
    private final Runnable action;
    private double changedAt;
    private double dueAt = History.NEVER;

    /** @param share of the time since the last change, below which the interval does not fall */
    Pacer(Cluster cluster, double seconds, double share, double maxSeconds, Runnable action) {
        this.cluster = cluster;
        this.seconds = seconds;
        this.share = share;
        this.maxSeconds = maxSeconds;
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
            schedule(Math.clamp(share * (at - changedAt), seconds, maxSeconds));
            action.run();
        });
    }
}
