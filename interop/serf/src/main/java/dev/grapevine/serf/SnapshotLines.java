package dev.grapevine.serf;

/** Publishes the lines of the snapshot file as things happen. Source: hashicorp/serf, serf/snapshot.go. */
final class SnapshotLines {
    private static final long CLOCK_NANOS = 500_000_000L;

    private final SerfContext context;
    private long lastClock;
    private long lastEventClock;
    private long lastQueryClock;
    private boolean left;

    SnapshotLines(SerfContext context) {
        this.context = context;
        lastClock = context.settings.snapshot.clock();
        lastEventClock = context.settings.snapshot.eventClock();
        lastQueryClock = context.settings.snapshot.queryClock();
    }

    private void line(String line) {
        context.publish(new SerfEvent.SnapshotLine(line));
    }

    void onMember(SerfEvent.Change change, MemberTable.Entry entry) {
        if (left || entry.name.indexOf('\n') >= 0) return; // a peer must not write lines of its own
        switch (change) {
            case JOIN -> line("alive: " + entry.name + " " + entry.address.address());
            case LEAVE, FAILED -> line("not-alive: " + entry.name);
            case UPDATE, REAP -> {}
        }
        clock();
    }

    void onEvent(long lTime) {
        if (left || lTime <= lastEventClock) return;
        lastEventClock = lTime;
        line("event-clock: " + lTime);
    }

    void onQuery(long lTime) {
        if (left || lTime <= lastQueryClock) return;
        lastQueryClock = lTime;
        line("query-clock: " + lTime);
    }

    void onLeave() {
        if (left) return;
        left = true;
        line("leave");
    }

    /** Writes the member clock if it grew. */
    void clock() {
        long seen = context.memberClock.time() - 1;
        if (seen <= lastClock) return;
        lastClock = seen;
        line("clock: " + seen);
    }

    /** Makes sure that a clock that grew is written soon. */
    void watchClock() {
        Timer tick = Timer.Only.SNAPSHOT_CLOCK;
        if (context.memberClock.time() - 1 > lastClock && !context.timers.isSet(tick))
            context.timers.set(tick, context.now() + CLOCK_NANOS);
    }
}
