package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import java.util.List;
import java.util.Set;

/**
 * The updates that a replica had completed at some moment: all shared ones, and those of some members' node state.
 *
 * @param checkpoints the last that it had passed. They stand for the archived origins, which {@code versions} leaves out
 */
public record CompletedUpdates(VersionVector versions, List<Long> checkpoints) {
    static final CompletedUpdates NONE = new CompletedUpdates(VersionVector.EMPTY, List.of());

    /** Returns what a store has completed now, including the node state of these members. */
    static CompletedUpdates of(StateStore store, Set<String> owners) {
        return new CompletedUpdates(
                store.logs.vector(log -> log.origin.shared() && !log.isArchived() || owners.contains(log.origin.node())
                        ? log.complete
                        : 0),
                store.checkpoints.heads());
    }

    /** Returns whether a store has completed all of this. */
    boolean isCoveredBy(StateStore store) {
        return store.hasSeen(versions) && checkpoints.stream().allMatch(store.checkpoints::hasPassed);
    }

    /** Returns whether this includes an update. It must be what {@code store} had completed moments ago. */
    boolean covers(Origin origin, long version, StateStore store) {
        return versions.get(origin) == 0
                ? store.logs.get(origin) instanceof OriginLog log && log.isArchived() && log.complete >= version
                : versions.covers(origin, version);
    }

    CompletedUpdates visitFields(Fields f) {
        return new CompletedUpdates(versions.visitFields(f), Checkpoint.visitIds(checkpoints, f));
    }
}
