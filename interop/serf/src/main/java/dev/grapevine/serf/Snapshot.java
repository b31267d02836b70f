package dev.grapevine.serf;

import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The state obtained by replaying a snapshot file. It lets a restarted node rejoin and skip events it has already
 * handled. Source: hashicorp/serf, serf/snapshot.go.
 */
public final class Snapshot {
    private final Map<String, Address> alive = new LinkedHashMap<>();
    private long clock;
    private long eventClock;
    private long queryClock;

    /** Creates an empty snapshot. */
    public Snapshot() {}

    /**
     * Replays the lines of a file.
     *
     * @param rejoinAfterLeave whether to ignore a graceful leave
     * @param skipped receives the unrecognized lines
     */
    public static Snapshot replay(Iterable<String> lines, boolean rejoinAfterLeave, List<String> skipped) {
        Snapshot snapshot = new Snapshot();
        for (String line : lines) {
            if (line.isEmpty() || line.startsWith("#") || line.startsWith("coordinate: ")) continue;
            if (!snapshot.apply(line, rejoinAfterLeave)) skipped.add(line);
        }
        return snapshot;
    }

    /** Applies one line; returns false if it is not recognized. */
    public boolean apply(String line, boolean rejoinAfterLeave) {
        if (line.equals("leave")) {
            if (rejoinAfterLeave) return true;
            alive.clear();
            clock = 0;
            eventClock = 0;
            queryClock = 0;
            return true;
        }
        int colon = line.indexOf(": ");
        if (colon < 0) return false;
        String kind = line.substring(0, colon);
        String value = line.substring(colon + 2);
        if (kind.equals("not-alive")) {
            alive.remove(value);
            return true;
        }
        if (kind.equals("alive")) {
            int space = value.lastIndexOf(' '); // names may contain spaces
            Address address = space < 0 ? null : Address.parse(value.substring(space + 1), 0);
            if (address != null) alive.put(value.substring(0, space), address);
            return address != null;
        }
        if (!value.matches("[0-9]{1,18}")) return false;
        long time = Long.parseLong(value);
        switch (kind) {
            case "clock" -> clock = time;
            case "event-clock" -> eventClock = time;
            case "query-clock" -> queryClock = time;
            default -> {
                return false;
            }
        }
        return true;
    }

    /** Returns the minimal list of lines that reproduces this state. */
    public List<String> compacted() {
        List<String> lines = new ArrayList<>();
        alive.forEach((name, address) -> lines.add("alive: " + name + " " + address));
        lines.add("clock: " + clock);
        lines.add("event-clock: " + eventClock);
        lines.add("query-clock: " + queryClock);
        return lines;
    }

    /** Returns a copy of the alive members by name, in join order. */
    public Map<String, Address> alive() {
        return new LinkedHashMap<>(alive);
    }

    /** Returns the last value of the member clock. */
    public long clock() {
        return clock;
    }

    /** Returns the Lamport time of the newest user event seen. */
    public long eventClock() {
        return eventClock;
    }

    /** Returns the Lamport time of the newest query seen. */
    public long queryClock() {
        return queryClock;
    }
}
