package dev.grapevine.state;

import java.lang.reflect.Constructor;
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
import org.jspecify.annotations.Nullable;

/** Snapshots and deep copies of a store, for tests. */
final class Stores {
    private static final Set<Class<?>> IMMUTABLE_TYPES = Set.of(
            Origin.class,
            VersionVector.class,
            StateKey.class,
            Entry.class,
            KeyedEntry.class,
            Value.class,
            byte[].class);
    private static final Map<Class<?>, List<Field>> FIELDS = new ConcurrentHashMap<>();

    private static final Map<Class<?>, Constructor<?>> CONSTRUCTORS = new ConcurrentHashMap<>();

    private Stores() {}

    static StateStore empty() {
        return empty(TombstoneCollector.SPARE_ORIGINS);
    }

    static StateStore empty(int spareOrigins) {
        return new StateStore(spareOrigins, 0);
    }

    /** Returns a snapshot of a store, including other nodes' state. */
    static Snapshot snapshot(StateStore store) {
        List<KeyedEntry> items = new ArrayList<>();
        store.entries().forEach((key, entry) -> {
            if (!store.visible.isInherited(key)) items.add(new KeyedEntry(key, entry));
        });

        return new Snapshot(items, store.logs.vector(log -> log.complete), store.logs.vector(log -> log.collected));
    }

    /** Returns an independent deep copy without listeners. */
    static StateStore copy(StateStore store, int spareOrigins) {
        StateStore copy = Stores.empty(spareOrigins);
        Map<Object, Object> copies = new IdentityHashMap<>();
        try {
            copyFields(store, copy, copies);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot copy the store", e);
        }
        copy.visible.changes.clear();
        return copy;
    }

    // Copies by reflection, so that a new field cannot be missed.
    private static void copyFields(Object from, Object to, Map<Object, Object> copies)
            throws ReflectiveOperationException {
        copies.put(from, to);
        for (Field field : FIELDS.computeIfAbsent(from.getClass(), Stores::fields)) {
            Object value = field.get(from);
            if (field.getType().isPrimitive()) field.set(to, value);
            else if (isShared(value)) {
                // A new object has its own lambdas, which may refer to it.
                if (value == null || !value.getClass().isSynthetic() || field.get(to) == null) field.set(to, value);
            } else {
                Object copy = copy(value, Modifier.isFinal(field.getModifiers()) ? field.get(to) : null, copies);
                field.set(to, copy);
            }
        }
    }

    /** Returns a deep copy. It fills {@code empty} unless that is null. */
    @SuppressWarnings("unchecked") // each copy has the element types of its original
    private static Object copy(Object value, @Nullable Object empty, Map<Object, Object> copies)
            throws ReflectiveOperationException {
        if (isShared(value)) return value;
        if (copies.containsKey(value)) return copies.get(value);
        switch (value) {
            case long[] numbers -> {
                return numbers.clone();
            }
            case int[] numbers -> {
                return numbers.clone();
            }
            case Object[] items -> {
                Object[] copy = items.clone();
                for (int i = 0; i < copy.length; i++) if (copy[i] != null) copy[i] = copy(copy[i], null, copies);
                return copy;
            }
            case Collection<?> items -> {
                Collection<Object> copy = empty == null ? new TreeSet<>() : (Collection<Object>) empty;
                for (Object item : items) copy.add(item instanceof OriginLog ? copy(item, null, copies) : item);
                return copy;
            }
            case Map<?, ?> items -> {
                Map<Object, Object> copy = empty == null ? new TreeMap<>() : (Map<Object, Object>) empty;
                for (Map.Entry<?, ?> item : items.entrySet())
                    copy.put(item.getKey(), copy(item.getValue(), null, copies));
                return copy;
            }
            default -> {
                return copyObject(value, empty, copies);
            }
        }
    }

    private static Object copyObject(Object value, @Nullable Object empty, Map<Object, Object> copies)
            throws ReflectiveOperationException {
        Constructor<?> constructor = CONSTRUCTORS.computeIfAbsent(value.getClass(), type -> {
            Constructor<?> first = type.getDeclaredConstructors()[0];
            first.setAccessible(true);
            return first;
        });
        Object[] arguments = new Object[constructor.getParameterCount()];
        if (value instanceof Record) {
            List<Field> fields = FIELDS.computeIfAbsent(value.getClass(), Stores::fields);
            for (int i = 0; i < arguments.length; i++)
                arguments[i] = copy(fields.get(i).get(value), null, copies);
            return constructor.newInstance(arguments);
        }
        for (int i = 0; i < arguments.length; i++)
            if (constructor.getParameterTypes()[i].isPrimitive()) arguments[i] = 0;
            else if (constructor.getParameterTypes()[i] == EntryTable.class)
                arguments[i] = new EntryTable(0); // an outer instance
        Object copy = empty == null ? constructor.newInstance(arguments) : empty;
        copyFields(value, copy, copies);
        return copy;
    }

    private static boolean isShared(@Nullable Object value) {
        return value == null
                || value instanceof Boolean
                || value instanceof Number
                || value instanceof String
                || value.getClass().isSynthetic()
                || IMMUTABLE_TYPES.contains(value.getClass());
    }

    private static List<Field> fields(Class<?> type) {
        List<Field> fields = new ArrayList<>(List.of(type.getDeclaredFields()));
        fields.removeIf(field -> Modifier.isStatic(field.getModifiers()));
        fields.forEach(field -> field.setAccessible(true));
        if (!type.isRecord() && type.getSuperclass() != Object.class) fields.addAll(fields(type.getSuperclass()));
        return fields;
    }

    /** Returns the total size of all values. */
    static long valueBytes(StateStore store) {
        return store.entries().values().stream().mapToLong(Entry::valueBytes).sum();
    }
}
