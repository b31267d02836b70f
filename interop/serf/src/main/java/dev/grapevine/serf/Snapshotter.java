package dev.grapevine.serf;

/** Publishes the lines to append to the snapshot file. Source: hashicorp/serf, serf/snapshot.go. */
final class Snapshotter {
    private static final long CLOCK_NANOS = 500_000_000L;

    private final SerfContext context;
    private long lastClock;
    private long lastEventClock;
    private long lastQueryClock;
    private boolean left;

    Snapshotter(SerfContext context) {
        this.context = context;
        lastClock = context.settings.snapshot.clock();
        lastEventClock = context.settings.snapshot.eventClock();
        lastQueryClock = context.settings.snapshot.queryClock();
    }

    private void append(String line) {
        context.publish(new SerfEvent.SnapshotLine(line));
    }

    void onMember(SerfEvent.MemberEventType change, MemberTable.Entry entry) {
        if (left || entry.name.indexOf('\n') >= 0) return; // prevents line injection through a node name
        switch (change) {
            case JOIN -> append("alive: " + entry.name + " " + entry.address.address());
            case LEAVE, FAILED -> append("not-alive: " + entry.name);
            case UPDATE, REAP -> {}
        }
        writeClock();
    }

    void onEvent(long lTime) {
        if (left || lTime <= lastEventClock) return;
        lastEventClock = lTime;
        append("event-clock: " + lTime);
    }

    void onQuery(long lTime) {
        if (left || lTime <= lastQueryClock) return;
        lastQueryClock = lTime;
        append("query-clock: " + lTime);
    }

    void onLeave() {
        if (left) return;
        left = true;
        append("leave");
    }

    /** Writes the member clock if it has advanced. */
    void writeClock() {
        long seen = context.memberClock.time() - 1;
        if (seen <= lastClock) return;
        lastClock = seen;
        append("clock: " + seen);
    }

    /** Schedules a write of the member clock if it has advanced. */
    void scheduleClockWrite() {
        Timer timer = Timer.Singleton.SNAPSHOT_CLOCK;
        if (context.memberClock.time() - 1 > lastClock && !context.timers.isSet(timer))
            context.timers.set(timer, context.now() + CLOCK_NANOS);
    }
}
