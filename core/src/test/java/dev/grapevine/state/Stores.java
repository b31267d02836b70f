package dev.grapevine.state;

import dev.grapevine.state.Snapshot.Saved;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/** Snapshots and deep copies of a store, for tests. */
final class Stores {
    private static final Set<Class<?>> COMPONENT_TYPES =
            Set.of(VisibleEntries.class, OriginLogRegistry.class, LargeValueStore.class, TombstoneCollector.class);
    private static final Map<Class<?>, List<Field>> FIELDS = new ConcurrentHashMap<>();

    private Stores() {}

    /** Returns a snapshot of a store, including other nodes' state. */
    static Snapshot snapshot(StateStore store) {
        List<Saved> items = new ArrayList<>();
        store.entries().forEach((key, entry) -> {
            if (!store.visible.isInherited(key)) items.add(new Saved(key, store.getMerged(key), entry));
        });
        store.pending.forEach((key, entry) -> {
            if (store.get(key) == null) items.add(new Saved(key, entry, Entry.ABSENT));
        });
        return new Snapshot(
                items,
                store.logs.vector(Set.of(), log -> log.complete),
                store.logs.vector(Set.of(), log -> log.collected));
    }

    /** Returns an independent deep copy without listeners. */
    static StateStore copy(StateStore store, int spareOrigins) {
        store.contentHash(); // finishes lazy hashing
        StateStore copy = new StateStore(spareOrigins);
        Map<Object, Object> copies = new IdentityHashMap<>();
        for (OriginLog log : store.logs.all()) copies.put(log, new OriginLog(log.origin));
        try {
            for (OriginLog log : store.logs.all()) copyFields(log, copies.get(log), copies);
            copyFields(store, copy, copies);
        } catch (IllegalAccessException e) {
            throw new LinkageError("cannot access a field of the store", e);
        }
        copy.visible.changes.clear();
        return copy;
    }

    // Copies by reflection, so that a new field cannot be missed.
    @SuppressWarnings("unchecked") // each copy has the element types of its original
    private static void copyFields(Object from, Object to, Map<Object, Object> copies) throws IllegalAccessException {
        for (Field field : FIELDS.computeIfAbsent(from.getClass(), Stores::fields)) {
            Object value = field.get(from);
            if (value.getClass().isSynthetic()) continue; // skip listeners, which belong to the original's replica
            if (!Modifier.isFinal(field.getModifiers()))
                field.set(to, value instanceof TreeMap<?, ?> map ? map.clone() : value);
            else if (value instanceof Collection<?> all) ((Collection<Object>) field.get(to)).addAll(all);
            else if (value instanceof Map<?, ?> all) {
                Map<Object, Object> target = (Map<Object, Object>) field.get(to);
                target.putAll(all);
                target.replaceAll((key, item) -> item instanceof TreeSet<?> set ? set.clone() : item);
                if (from instanceof OriginLogRegistry)
                    target.replaceAll((key, original) -> copies.getOrDefault(original, original));
            } else if (COMPONENT_TYPES.contains(value.getClass())) copyFields(value, field.get(to), copies);
        }
    }

    private static List<Field> fields(Class<?> type) {
        List<Field> fields = new ArrayList<>(List.of(type.getDeclaredFields()));
        fields.removeIf(field -> Modifier.isStatic(field.getModifiers()));
        fields.forEach(field -> field.setAccessible(true));
        return fields;
    }
}
