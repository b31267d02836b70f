package dev.grapevine.ring;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.ring.RingMessage.Commit;
import java.util.ArrayList;
import java.util.List;

/** The last changes of the configuration, so that a member that has missed a few need not fetch all of it. */
final class CommitLog {
    /** An empty delta is about as large as this many entries. */
    private static final int ENTRIES_PER_DELTA = 4;

    private final List<ConfigurationDelta> deltas = new ArrayList<>();

    /** Notes the deltas that have led from the last configuration to this one. */
    void append(List<ConfigurationDelta> applied, Configuration result) {
        for (ConfigurationDelta delta : applied) {
            if (delta.isWhole()) deltas.clear();
            else deltas.add(delta);
        }
        while (deltas.size() > Math.min(Commit.MAX_DELTAS, result.entries().size() / ENTRIES_PER_DELTA))
            deltas.removeFirst();
    }

    /** Returns what leads from the configuration with this fingerprint to the current one. */
    Commit since(long base, Configuration current) {
        for (int i = 0; i < deltas.size(); i++)
            if (deltas.get(i).base() == base) {
                CoverageProbe.CONFIGURATION_CAUGHT_UP.hit();
                return new Commit(List.copyOf(deltas.subList(i, deltas.size())));
            }
        return new Commit(current);
    }
}
