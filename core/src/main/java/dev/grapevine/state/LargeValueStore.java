package dev.grapevine.state;

import dev.grapevine.transfer.ContentId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Stores the bytes of large values, deduplicated and reference-counted, and tracks the missing ones. */
final class LargeValueStore {
    private final Map<ContentId, RefCounted> contents = new LinkedHashMap<>();
    private final List<ContentId> newlyMissing = new ArrayList<>();
    private final Map<ContentId, Set<StateKey>> waitingKeys = new HashMap<>(); // by missing value; never iterated
    private final Set<ContentId> lost = new HashSet<>(); // never iterated
    private long bytes;

    private record RefCounted(Value value, int references, int sharedReferences) {}

    /** Returns the bytes of all values in all entries, including small and missing ones. */
    long bytes() {
        return bytes;
    }

    /** Returns whether a shared entry has this value. */
    boolean isShared(ContentId id) {
        RefCounted content = contents.get(id);
        return content != null && content.sharedReferences() > 0;
    }

    /** Returns all large values, including missing ones. */
    Set<ContentId> ids() {
        return contents.keySet();
    }

    /** Returns a large value with its bytes; null if they are missing. */
    @Nullable
    Value get(ContentId id) {
        RefCounted content = contents.get(id);
        return content == null || !content.value().isPresent() ? null : content.value();
    }

    /** Updates the reference counts after an entry changed. */
    void onReplaced(StateKey key, Entry before, Entry after) {
        bytes += after.valueBytes() - before.valueBytes();
        if (before.isSmall() && after.isSmall()) return;
        for (Sibling sibling : after.siblings()) addReferences(key, sibling.value(), 1);
        for (Sibling sibling : before.siblings()) addReferences(key, sibling.value(), -1);
        for (ContentId id : before.missingValues())
            waitingKeys.computeIfPresent(id, (same, keys) -> keys.remove(key) && keys.isEmpty() ? null : keys);
        for (ContentId id : after.missingValues())
            waitingKeys.computeIfAbsent(id, absent -> new TreeSet<>()).add(key);
    }

    private void addReferences(StateKey key, Value value, int delta) {
        ContentId id = value.id();
        if (id == null) return;
        if (!contents.containsKey(id) && !value.isPresent()) newlyMissing.add(id);
        RefCounted before = contents.getOrDefault(id, new RefCounted(value, 0, 0));
        int sharedReferences = before.sharedReferences() + (key.isShared() ? delta : 0);
        if (before.references() + delta == 0) {
            contents.remove(id);
            lost.remove(id);
        } else contents.put(id, new RefCounted(before.value(), before.references() + delta, sharedReferences));
    }

    /** Adds the bytes of a missing value. Returns false if no entry waits for it. */
    boolean onArrived(ContentId id, Value value) {
        RefCounted content = contents.get(id);
        if (content == null || content.value().isPresent()) return false;
        contents.put(id, new RefCounted(value, content.references(), content.sharedReferences()));
        waitingKeys.remove(id);
        lost.remove(id);
        return true;
    }

    /** Returns the keys whose entries lack the bytes of this value. */
    List<StateKey> keysWaitingFor(ContentId id) {
        return List.copyOf(waitingKeys.getOrDefault(id, Set.of()));
    }

    /** Records that no reachable member has the bytes of a missing value. That lasts until they arrive. */
    void markLost(ContentId id) {
        if (waitingKeys.containsKey(id)) lost.add(id);
    }

    boolean isLost(ContentId id) {
        return lost.contains(id);
    }

    boolean hasLost() {
        return !lost.isEmpty();
    }

    /** Returns the entry with all available bytes filled in. */
    Entry withLoadedValues(Entry entry) {
        return entry.withLoadedValues(this::get);
    }

    /** Returns all values whose bytes are missing. */
    List<ContentId> missing() {
        return ids().stream().filter(id -> get(id) == null).toList();
    }

    /** Returns the values that became missing since the last call. */
    List<ContentId> pollNewlyMissing() {
        if (newlyMissing.isEmpty()) return List.of();
        List<ContentId> ids = List.copyOf(newlyMissing);
        newlyMissing.clear();
        return ids;
    }
}
