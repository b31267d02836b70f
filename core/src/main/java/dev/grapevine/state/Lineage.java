package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import java.util.List;

/**
 * A replica's whole account of its history, and the rules by which two replicas compare theirs. Each side applies them to
 * both.
 *
 * @param passed the ids of the checkpoints that it may take as its horizon ({@link Checkpoints#cuts}), ascending
 * @param resumedMillis see {@link HistoryGuard#resumedMillis}
 * @param isBehind whether it has yet to catch up since it started, has just woken from a long pause, has waited as long for
 *     its seeds, has just given way, or has had no memory for all of the state
 * @param hasLostPoll whether it has just lost a {@link HistoryPoll}, and is about to give way
 * @param hasData whether it holds anything in the application's maps, sets or counters
 */
record Lineage(
        Horizon horizon,
        List<Long> passed,
        long resumedMillis,
        boolean isBehind,
        boolean hasLostPoll,
        boolean hasData) {
    /** Of two replicas that cannot merge, the one with the lower rank gives way. If they are equal, a poll lowers one. */
    int rank() {
        return (isBehind ? 0 : 2) + (hasLostPoll ? 0 : 1);
    }

    /** Returns the time from its horizon to its last checkpoint, by its own clocks; the maximum if it has forgotten nothing. */
    long rememberedMillis() {
        return horizon.hasForgotten() ? Horizon.millisOf(newest()) - Horizon.millisOf(horizon.id()) : Long.MAX_VALUE;
    }

    private long newest() {
        return passed.isEmpty() ? horizon.id() : passed.getLast();
    }

    /** Returns whether this replica has the other's horizon, or has caught up with it. */
    boolean canFollow(Lineage other) {
        return horizon.id() == other.horizon.id() || passed.contains(other.horizon.checkpoint());
    }

    boolean sharesHistoryWith(Lineage other) {
        return canFollow(other) || other.canFollow(this);
    }

    /**
     * Returns whether this replica's state began by itself, as a newcomer's or on one side of a partition, and can become
     * part of the other's. That must not have forgotten anything since. Installations are kept apart for the sake
     * of the newer one's data, so one without any joins the older.
     */
    boolean canJoin(Lineage other) {
        if (isNew()
                && horizon.cluster() != other.horizon.cluster()
                && other.horizon.hasForgotten()
                && other.resumedMillis == 0) return true;
        return !horizon.hasForgotten()
                && other.horizon.cluster() != 0
                && horizon.foundedMillis() > Horizon.millisOf(other.horizon.checkpoint())
                && (horizon.cluster() == 0
                        || horizon.cluster() > other.horizon.cluster() && !(hasData && isOtherInstallation(other)));
    }

    /** A side that runs writes checkpoints, so one without any has only just begun, whatever its wall clock said. */
    private boolean isNew() {
        return horizon.cluster() != 0 && !horizon.hasForgotten() && passed.isEmpty() && resumedMillis == 0 && !isBehind;
    }

    /** Two that were founded apart are one installation only if they meet while they run, and not by way of a disk. */
    boolean isOtherInstallation(Lineage other) {
        return horizon.cluster() != other.horizon.cluster()
                && (resumedMillis >= other.horizon.foundedMillis() || other.resumedMillis >= horizon.foundedMillis());
    }

    /** Returns whether all of this replica's side was stopped when the other side was founded or made its horizon. */
    boolean wasStoppedDuring(Lineage other) {
        return newest() < other.horizon.id() && Horizon.millisOf(other.horizon.id()) <= resumedMillis;
    }

    Lineage visitFields(Fields f) {
        return new Lineage(
                horizon.visitFields(f),
                Checkpoint.visitIds(passed, f),
                f.varint(resumedMillis, 0, Horizon.MAX_MILLIS),
                f.flag(isBehind),
                f.flag(hasLostPoll),
                hasData);
    }

    /** Visits the optional field at the end of a handshake. Only a 1 there means that the sender has no data. */
    Lineage visitHasData(Fields f) {
        boolean isEmpty = f.hasMore(!hasData) && f.u8(1) == 1;
        return new Lineage(horizon, passed, resumedMillis, isBehind, hasLostPoll, !isEmpty);
    }
}
