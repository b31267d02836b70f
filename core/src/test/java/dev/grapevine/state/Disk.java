package dev.grapevine.state;

import dev.grapevine.core.Event;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The data directory of one member. It loses nothing. */
public final class Disk {
    private final Map<String, StorageRecord> records = new LinkedHashMap<>();

    /** Applies an event if it is a {@link StateEvent.Persist}. */
    public void write(Event event) {
        if (!(event instanceof StateEvent.Persist(List<StorageRecord> items))) return;
        for (StorageRecord item : items) {
            String key = HexFormat.of().formatHex(item.key());
            if (item.value() == null) records.remove(key);
            else records.put(key, item);
        }
    }

    /** Returns the first command of a process that starts with this disk. */
    public StateCommand.Restore restore() {
        return new StateCommand.Restore(List.copyOf(records.values()), true, false);
    }

    Disk copy() {
        Disk copy = new Disk();
        copy.records.putAll(records);
        return copy;
    }
}
