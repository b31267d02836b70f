package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import java.util.Set;

/**
 * The updates that a replica had completed at some moment: all shared ones, and those of some members' node state.
 *
 * @param history stands for the archived origins, which {@code versions} leaves out
 */
public record CompletedUpdates(VersionVector versions, long history) {
    static final CompletedUpdates NONE = new CompletedUpdates(VersionVector.EMPTY, 0);

    /** Returns what a store has completed now, including the node state of these members. */
    static CompletedUpdates of(StateStore store, Set<String> owners) {
        return new CompletedUpdates(
                store.logs.vector(log -> log.origin.shared() || owners.contains(log.origin.node()) ? log.complete : 0),
                store.logs.position().progress());
    }

    /** Returns whether a store has completed all of this. */
    boolean isCoveredBy(StateStore store) {
        return store.hasSeen(versions) && store.logs.position().progress() >= history;
    }

    /** Returns whether this includes an update. It must be what {@code store} had completed moments ago. */
    boolean covers(Origin origin, long version, StateStore store) {
        return versions.get(origin) == 0
                ? store.logs.isArchived(origin.hash(), version)
                : versions.covers(origin, version);
    }

    CompletedUpdates visitFields(Fields f) {
        return new CompletedUpdates(versions.visitFields(f), f.varint(history));
    }
}
