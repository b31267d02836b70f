package dev.grapevine.bench.scale;

import dev.grapevine.core.Effects;
import dev.grapevine.internal.Interner;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds up all that one node can reach, up to the simulator. An object that simulated nodes share thus counts in full for
 * each. Sizes are HotSpot's for heaps below 32 GiB: 12-byte headers, 4-byte references, 8-byte alignment.
 *
 * <p>JOL would do this through {@code sun.misc.Unsafe}, which warns since Java 24 and refuses records and lambdas.
 */
final class ObjectGraph {
    /** The JDK's containers, whose spare capacity only their fields reveal. {@code jvm.options} opens these packages. */
    private static final List<String> OPENED =
            List.of("java.util", "java.util.concurrent", "java.util.concurrent.atomic");

    private static final String OURS = "dev.grapevine";
    private static final int HEADER_BYTES = 12;
    private static final int ARRAY_HEADER_BYTES = 16;
    private static final int REFERENCE_BYTES = 4;

    /** @param holder the package that instances are booked to; null to book them to whatever refers to them */
    private record Layout(
            long bytes, List<Field> references, @Nullable String holder) {}

    private record Reference(Object target, String holder) {}

    private final Map<Class<?>, Layout> layouts = new HashMap<>();
    private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    private final ArrayDeque<Reference> pending = new ArrayDeque<>();

    private ObjectGraph() {}

    /** Returns the bytes by the Grapevine package that is nearest to the root among those that hold them. */
    static Map<String, Long> bytesByPackage(Object root) {
        ObjectGraph graph = new ObjectGraph();
        Map<String, Long> bytes = new TreeMap<>();
        graph.add(root, "api");
        for (Reference next; (next = graph.pending.poll()) != null; )
            bytes.merge(next.holder, graph.visit(next.target, next.holder), Long::sum);
        return bytes;
    }

    private void add(@Nullable Object target, String holder) {
        if (target == null || target instanceof Enum || target instanceof Class || !seen.add(target)) return;
        if (target instanceof Effects) return; // the simulator's send buffers, sized by the largest burst of any node
        if (target instanceof Interner) return; // it indexes the values of all nodes
        String name = target.getClass().getName();
        if (Stream.of(".sim.", ".testkit.", ".bench.").anyMatch(part -> name.startsWith(part, OURS.length()))) return;
        String own = layout(target.getClass()).holder;
        pending.add(new Reference(target, own == null ? holder : own));
    }

    private long visit(Object object, String holder) {
        Class<?> type = object.getClass();
        if (object instanceof Object[] elements) for (Object element : elements) add(element, holder);
        if (type.isArray()) return arrayBytes(Array.getLength(object) * bytesOf(type.getComponentType()));
        Layout layout = layout(type);
        if (object instanceof String text) return layout.bytes + arrayBytes(text.length()); // the workload's are ASCII
        if (object instanceof ByteBuffer buffer && buffer.hasArray()) add(buffer.array(), holder);
        try {
            for (Field field : layout.references) add(field.get(object), holder);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
        return layout.bytes;
    }

    private Layout layout(Class<?> type) {
        return layouts.computeIfAbsent(type, ObjectGraph::inspect);
    }

    private static Layout inspect(Class<?> type) {
        long bytes = HEADER_BYTES;
        List<Field> references = new ArrayList<>();
        for (Class<?> level = type; level != null; level = level.getSuperclass()) {
            boolean isFollowed = level.getName().startsWith(OURS) || OPENED.contains(level.getPackageName());
            for (Field field : level.getDeclaredFields()) {
                if (Modifier.isStatic(field.getModifiers())) continue;
                bytes += bytesOf(field.getType());
                if (!isFollowed || field.getType().isPrimitive()) continue;
                field.setAccessible(true);
                references.add(field);
            }
        }
        String name = type.getPackageName();
        boolean isHolder = name.startsWith(OURS) && !type.isRecord() && !type.isArray();
        String holder = name.equals(OURS) ? "api" : name.substring(name.lastIndexOf('.') + 1);
        return new Layout(aligned(bytes), references, isHolder ? holder : null);
    }

    private static long bytesOf(Class<?> type) {
        if (type == long.class || type == double.class) return 8;
        if (type == int.class || type == float.class) return 4;
        if (type == short.class || type == char.class) return 2;
        return type.isPrimitive() ? 1 : REFERENCE_BYTES;
    }

    private static long arrayBytes(long contentBytes) {
        return aligned(ARRAY_HEADER_BYTES + contentBytes);
    }

    private static long aligned(long bytes) {
        return bytes + 7 & -8;
    }
}
