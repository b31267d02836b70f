package dev.grapevine.sim.scenario;

import dev.grapevine.core.Effects;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.wire.Envelope;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Estimates the memory of a machine: everything reachable from it, without the parts that all machines share. */
final class Footprint {
    private static final int OBJECT_BYTES = 32;
    private static final Set<Class<?>> SHARED = Set.of(Effects.class, NodeSettings.class, Envelope.class);

    private record Found(Object object, String owner) {}

    private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    private final ArrayDeque<Found> open = new ArrayDeque<>();
    private final Map<String, Long> byClass = new TreeMap<>();

    private Footprint() {}

    static long of(@Nullable Object machine) {
        return byClass(machine).values().stream().mapToLong(Long::longValue).sum();
    }

    /** Bytes by the class of ours that holds them in its fields. */
    static Map<String, Long> byClass(@Nullable Object machine) {
        Footprint footprint = new Footprint();
        footprint.add(machine, "");
        for (Found next; (next = footprint.open.poll()) != null; ) footprint.look(next.object, next.owner);
        return footprint.byClass;
    }

    private void add(@Nullable Object object, String owner) {
        if (object == null || object instanceof Enum || object instanceof Class || !seen.add(object)) return;
        open.add(new Found(object, owner));
    }

    private void look(Object object, String owner) {
        Class<?> type = object.getClass();
        long bytes = OBJECT_BYTES;
        if (object instanceof byte[] array) bytes += array.length;
        else if (object instanceof long[] array) bytes += 8L * array.length;
        else if (object instanceof int[] array) bytes += 4L * array.length;
        else if (object instanceof String text) bytes += text.length();
        else if (object instanceof ByteBuffer buffer) bytes += buffer.capacity();
        else if (object instanceof BitSet bits) bytes += bits.size() / 8;
        else if (object instanceof Object[] array) {
            bytes += 4L * array.length;
            for (Object each : array) add(each, owner);
        } else if (object instanceof Collection<?> all) {
            for (Object each : all) add(each, owner);
            bytes += 8L * all.size();
        } else if (object instanceof Map<?, ?> map) {
            bytes += 32L * map.size();
            map.forEach((key, value) -> {
                add(key, owner);
                add(value, owner);
            });
        } else if (type.getName().startsWith("dev.grapevine.") && !type.isHidden()) {
            if (SHARED.contains(type)) return;
            fields(object, type, type.isRecord() ? owner : type.getSimpleName());
        }
        byClass.merge(owner, bytes, Long::sum);
    }

    private void fields(Object object, Class<?> type, String owner) {
        for (Class<?> each = type; each != null && each != Object.class; each = each.getSuperclass()) {
            for (Field field : each.getDeclaredFields()) {
                if (Modifier.isStatic(field.getModifiers()) || field.getType().isPrimitive()) continue;
                try {
                    field.setAccessible(true);
                    add(field.get(object), owner);
                } catch (IllegalAccessException e) {
                    throw new IllegalStateException(e);
                }
            }
        }
    }
}
