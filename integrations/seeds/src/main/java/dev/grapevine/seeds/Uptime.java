package dev.grapevine.seeds;

/** How long a database has answered every poll, by its own clock. Thread-safe. */
final class Uptime {
    private long sinceMillis;
    private long dueMillis = Long.MIN_VALUE;

    /** Returns the uptime in milliseconds. It restarts after a missed poll, and so after a jump of the clock. */
    synchronized long onAnswer(long nowMillis, long intervalMillis) {
        if (nowMillis > dueMillis || nowMillis < sinceMillis) sinceMillis = nowMillis;
        dueMillis = nowMillis + 2 * intervalMillis;
        return nowMillis - sinceMillis;
    }

    synchronized void onFailure() {
        dueMillis = Long.MIN_VALUE;
    }
}
