package dev.grapevine.sim.scenario;

import dev.grapevine.sim.Disk;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateEvent;
import dev.grapevine.state.StorageRecord;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** Stores replicated state and the fencing token on a host's disk, and restores it when the host starts again. */
final class PersistedState {
    private static final String FILE_PREFIX = "state ";
    private static final String TOKEN_FILE = "fencing token";

    private PersistedState() {}

    static void persist(StateEvent.Persist event, Disk disk) {
        for (StorageRecord item : event.items()) {
            String name = FILE_PREFIX + HexFormat.of().formatHex(item.key());
            if (item.value() == null) disk.delete(name);
            else disk.write(name, item);
        }
    }

    static void persistToken(long token, Disk disk) {
        disk.write(TOKEN_FILE, Math.max(token, token(disk)));
    }

    /** Returns the persisted fencing token; 0 if there is none. */
    static long token(Disk disk) {
        return disk.files().get(TOKEN_FILE) instanceof Long token ? token : 0;
    }

    /** Returns the restore command, which is the first input of a restarted node. */
    static StateCommand.Restore restore(Disk disk) {
        List<StorageRecord> items = new ArrayList<>();
        for (Object file : disk.files().values()) if (file instanceof StorageRecord item) items.add(item);
        return new StateCommand.Restore(items, true, false);
    }
}
