package dev.grapevine.state;

import dev.grapevine.transfer.ContentId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Keeps the bytes of large values, each once for as long as an entry uses it, and lists the missing ones. */
final class Contents {
    private final Map<ContentId, Content> contents = new LinkedHashMap<>();
    private final List<ContentId> newlyMissing = new ArrayList<>();
    private long bytes;

    private record Content(Value value, int uses, int sharedUses) {}

    /** Bytes of all values in all entries, including small and missing ones. */
    long bytes() {
        return bytes;
    }

    /** Whether a shared entry has this value. */
    boolean isShared(ContentId id) {
        Content content = contents.get(id);
        return content != null && content.sharedUses() > 0;
    }

    /** All large values, including missing ones. */
    Set<ContentId> ids() {
        return contents.keySet();
    }

    /** A large value with its bytes; null if they are missing. */
    @Nullable
    Value get(ContentId id) {
        Content content = contents.get(id);
        return content == null || !content.value().isPresent() ? null : content.value();
    }

    /** Counts the values that an entry gains and loses. */
    void replaced(StateKey key, Entry before, Entry after) {
        for (Sibling each : after.siblings()) use(key, each.value(), 1);
        for (Sibling each : before.siblings()) use(key, each.value(), -1);
    }

    private void use(StateKey key, Value value, int by) {
        bytes += (long) by * value.size();
        ContentId id = value.id();
        if (id == null) return;
        if (!contents.containsKey(id) && !value.isPresent()) newlyMissing.add(id);
        Content before = contents.getOrDefault(id, new Content(value, 0, 0));
        int sharedUses = before.sharedUses() + (key.isShared() ? by : 0);
        if (before.uses() + by == 0) contents.remove(id);
        else contents.put(id, new Content(before.value(), before.uses() + by, sharedUses));
    }

    /** Adds the bytes of a missing value. Returns false if no entry waits for it. */
    boolean arrived(ContentId id, Value value) {
        Content content = contents.get(id);
        if (content == null || content.value().isPresent()) return false;
        contents.put(id, new Content(value, content.uses(), content.sharedUses()));
        return true;
    }

    /** The same entry with all the bytes that are here. */
    Entry filled(Entry entry) {
        return entry.filled(this::get);
    }

    /** All values whose bytes are missing. */
    List<ContentId> missing() {
        return ids().stream().filter(id -> get(id) == null).toList();
    }

    /** Values that became missing since the last call. */
    List<ContentId> newlyMissing() {
        if (newlyMissing.isEmpty()) return List.of();
        List<ContentId> news = List.copyOf(newlyMissing);
        newlyMissing.clear();
        return news;
    }
}
