package dev.grapevine.state;

import dev.grapevine.state.Snapshot.Saved;
import dev.grapevine.transfer.ContentId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lists the changes of replicated state that belong on disk: all shared entries and this node's own facts. Other nodes
 * store their own. The cost of a change does not depend on the rest of the state: the progress of each origin is a
 * separate record, and so are the bytes of each large value.
 */
final class Keeping {
    private final StateStore store;
    private final String self;
    private final TreeSet<StateKey> changed = new TreeSet<>();
    private final Set<ContentId> storedContents = new HashSet<>(); // only looked up
    private final Set<ContentId> changedContents = new LinkedHashSet<>();
    private final Set<OriginLog> progress = new LinkedHashSet<>(); // perhaps not on the disk
    private final List<Origin> forgotten = new ArrayList<>();

    Keeping(StateStore store, String self) {
        this.store = store;
        this.self = self;
        store.logs.watch(progress::add, forgotten::add);
    }

    void replaced(StateKey key, Entry before, Entry after) {
        // The disk may remember more of the past than this node.
        if (after.siblings().equals(before.siblings())
                && !after.isTombstone()
                && after.context().size() < before.context().size()) return;
        if (key.isShared()) {
            touch(after);
            touch(before);
        }
        if (isKept(key)) changed.add(key);
    }

    private void touch(Entry entry) {
        for (Sibling each : entry.siblings()) {
            ContentId id = each.value().id();
            if (id != null) changedContents.add(id);
        }
    }

    /** The empty store was filled from the disk, so nothing needs to be stored again. */
    void restored(Restoring disk) {
        storedContents.addAll(disk.contents());
        changedContents.addAll(disk.contents()); // remove those that no entry uses
        changedContents.addAll(store.contents.ids());
        for (Origin origin : disk.origins()) {
            OriginLog log = store.logs.of(origin);
            if (disk.isWhole()) log.stored();
            else {
                log.storedComplete = -1; // the disk claims more than is true
                store.logs.changed(log);
            }
        }
    }

    /** The changes since the last call; null if there are none. */
    StateEvent.@Nullable Persist changes() {
        List<StorageRecord> items = new ArrayList<>();
        for (ContentId id : changedContents) {
            Value value = store.contents.get(id);
            if (!store.contents.isShared(id)) {
                if (storedContents.remove(id)) items.add(new StorageRecord(KeptCodec.key(id), null));
            } else if (value != null && storedContents.add(id))
                items.add(new StorageRecord(KeptCodec.key(id), value.bytes()));
        }
        changedContents.clear();
        for (StateKey key : changed) items.add(stored(key).get());
        progress.removeIf(log -> {
            if (!log.origin.shared() || log.isStored()) return true;
            // The disk still has the forgotten pasts, until one of their entries changes.
            if (log.storedComplete == log.complete && changed.isEmpty()) return false;
            log.stored();
            items.add(new StorageRecord(KeptCodec.key(log.origin), KeptCodec.progress(log)));
            return true;
        });
        changed.clear();
        for (Origin origin : forgotten) items.add(new StorageRecord(KeptCodec.key(origin), null));
        forgotten.clear();
        return items.isEmpty() ? null : new StateEvent.Persist(items);
    }

    /** Everything that belongs on disk now. Other threads may call the suppliers, which encode it. */
    List<Supplier<StorageRecord>> all() {
        List<Supplier<StorageRecord>> items = new ArrayList<>();
        for (ContentId id : store.contents.ids()) {
            Value value = store.contents.get(id);
            if (value != null && store.contents.isShared(id))
                items.add(() -> new StorageRecord(KeptCodec.key(id), value.bytes()));
        }
        for (StateKey key : store.entries().keySet()) if (isKept(key)) items.add(stored(key));
        for (StateKey key : store.pending.keySet())
            if (isKept(key) && !store.entries().containsKey(key)) items.add(stored(key));
        for (OriginLog log : store.logs.everything())
            if (log.origin.shared() && log.complete > 0) {
                StorageRecord progress = new StorageRecord(KeptCodec.key(log.origin), KeptCodec.progress(log));
                items.add(() -> progress);
            }
        return items;
    }

    private boolean isKept(StateKey key) {
        return key.isShared() || key.owner().equals(self);
    }

    private Supplier<StorageRecord> stored(StateKey key) {
        Entry known = store.known(key);
        Entry shown = store.entries().getOrDefault(key, Entry.ABSENT);
        return () -> {
            byte[] value = null;
            if (key.isShared() && !known.equals(Entry.ABSENT)) value = KeptCodec.value(new Saved(key, known, shown));
            else if (!key.isShared() && known.hasValue())
                value = known.latest().value().bytes();
            return new StorageRecord(KeptCodec.key(key), value);
        };
    }
}
