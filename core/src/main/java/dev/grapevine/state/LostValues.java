package dev.grapevine.state;

import dev.grapevine.transfer.ContentId;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides what readers see of a key whose large value is <em>lost</em>, which means that no reachable member has its
 * bytes. The key shows its other values or, if it has none, the previous ones.
 *
 * <p>This changes only the visible entry and writes nothing. So members need not agree on what is lost, and the value
 * becomes visible as usual if its bytes arrive after all.
 */
final class LostValues {
    private final StateStore store;

    LostValues(StateStore store) {
        this.store = store;
    }

    /** Returns whether the key is pending, and only because of lost values. */
    boolean hasGivenWay(StateKey key) {
        if (!store.largeValues.hasLost()) return false;
        List<ContentId> missing = store.getMerged(key).missingValues();
        return !missing.isEmpty() && missing.stream().allMatch(store.largeValues::isLost);
    }

    void onLost(ContentId id) {
        store.largeValues.markLost(id);
        for (StateKey key : store.largeValues.keysWaitingFor(id)) update(key, store.getMerged(key));
    }

    /** Updates the visible entry of a pending key, whose merged entry was {@code before}. */
    void update(StateKey key, Entry before) {
        if (!hasGivenWay(key)) return;
        Entry merged = store.getMerged(key);
        Entry shown = store.visible.get(key);
        List<Sibling> siblings = new ArrayList<>(merged.presentSiblings());
        VersionVector context = shown.context();
        for (Sibling sibling : siblings) context = context.join(VersionVector.of(sibling.origin(), sibling.version()));
        if (siblings.isEmpty()) {
            siblings.addAll(shown.siblings());
            if (before.missingValues().equals(merged.missingValues()))
                siblings.removeAll(before.siblings()); // deleted, and not replaced by a lost value
        }
        show(key, new Entry(context, List.copyOf(siblings)));
    }

    /** Returns whether the key has only missing values, so that it would show the previous ones. */
    boolean needsPrevious(StateKey key) {
        Entry merged = store.getMerged(key);
        return key.isShared()
                && !merged.isComplete()
                && merged.presentSiblings().isEmpty();
    }

    /**
     * Shows the previous values that a peer has and this node has never seen. The visible version vector may have been
     * pruned, so only the logs can tell those from stale copies. It covers a stale copy afterwards, so the peer drops
     * that too when it next asks.
     */
    void adoptPrevious(StateKey key, Entry previous) {
        if (!needsPrevious(key)) return;
        Entry shown = store.visible.get(key);
        show(key, merge(shown, previous, (origin, version) -> wasVisible(key, origin, version)));
    }

    /** Returns whether an update of this key was visible, or overwritten by one that was. */
    private boolean wasVisible(StateKey key, Origin origin, long version) {
        OriginLog log = store.logs.get(origin);
        return log != null && log.visibleVersionOf(key) >= version;
    }

    /** Merges two visible entries, keeping the bytes of large values that either has. */
    static Entry merge(Entry first, Entry second) {
        return merge(first, second, (origin, version) -> false);
    }

    private static Entry merge(Entry first, Entry second, Entry.Seen seen) {
        return first.merge(second, seen).withLoadedValues(first::value).withLoadedValues(second::value);
    }

    private void show(StateKey key, Entry entry) {
        if (entry.equals(store.visible.get(key))) return;
        store.visible.put(key, entry);
        Entry merged = store.getMerged(key);
        store.listener.onReplaced(key, merged, merged);
    }

    /**
     * Returns whether an origin's updates up to {@code version} are visible, overwritten or lost, and none up to {@code
     * neededVersion} is lost.
     */
    boolean hasReached(OriginLog log, long version, long neededVersion) {
        if (!store.largeValues.hasLost()) return log.visibleVersion() >= version;
        return log.visibleVersion(this::hasGivenWay) >= version && versionWithBytes(log) >= neededVersion;
    }

    /** Returns the version up to which this node has an origin's updates. Values that others lost do not matter. */
    long acknowledgedVersion(OriginLog log) {
        if (!store.largeValues.hasLost()) return log.visibleVersion();
        return Math.min(log.visibleVersion(this::hasGivenWay), versionWithBytes(log));
    }

    /** Returns the complete version up to which no value that this origin wrote lacks its bytes. */
    long versionWithBytes(OriginLog log) {
        long version = log.complete;
        for (StateKey key : log.heldKeys())
            for (Sibling sibling : store.getMerged(key).siblings())
                if (!sibling.value().isPresent() && sibling.origin().equals(log.origin))
                    version = Math.min(version, sibling.version() - 1);
        return version;
    }
}
