package dev.grapevine.node.state;

import dev.grapevine.DecodingException;
import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A live, read-only {@link Map} over a replicated collection. It omits the keys whose values cannot be decoded. */
final class MapView<V> extends AbstractMap<String, V> {
    private final Supplier<Set<String>> keys;
    private final Function<String, Optional<V>> reader;

    private MapView(Supplier<Set<String>> keys, Function<String, Optional<V>> reader) {
        this.keys = keys;
        this.reader = reader;
    }

    static <V> Map<String, V> of(Supplier<Set<String>> keys, Function<String, Optional<V>> reader) {
        return Collections.unmodifiableMap(new MapView<>(keys, reader));
    }

    @Override
    public @Nullable V get(@Nullable Object key) {
        if (!(key instanceof String name)) return null;
        try {
            return reader.apply(name).orElse(null);
        } catch (DecodingException | IllegalArgumentException e) { // already reported, or too long to be a key
            return null;
        }
    }

    @Override
    public boolean containsKey(@Nullable Object key) {
        return get(key) != null;
    }

    @Override
    public boolean isEmpty() {
        return keys.get().stream().noneMatch(this::containsKey);
    }

    private List<Entry<String, V>> copyEntries() {
        List<Entry<String, V>> entries = new ArrayList<>();
        for (String key : keys.get()) {
            V value = get(key);
            if (value != null) entries.add(Map.entry(key, value));
        }
        return entries;
    }

    @Override
    public Set<Entry<String, V>> entrySet() {
        return new LiveSet<>(this::copyEntries);
    }

    @Override
    public Set<String> keySet() {
        return new LiveSet<>(() -> copyEntries().stream().map(Entry::getKey).toList()) {
            @Override
            public boolean contains(@Nullable Object key) {
                return containsKey(key);
            }
        };
    }

    @Override
    public Collection<V> values() {
        Supplier<List<V>> copy =
                () -> copyEntries().stream().map(Entry::getValue).toList();
        return new AbstractCollection<>() {
            @Override
            public Iterator<V> iterator() {
                return copy.get().iterator();
            }

            @Override
            public Spliterator<V> spliterator() {
                return copy.get().spliterator();
            }

            @Override
            public int size() {
                return copy.get().size();
            }
        };
    }

    /** Traverses a copy. The default spliterator would take the size from another one, and fail if they differ. */
    static class LiveSet<E> extends AbstractSet<E> {
        private final Supplier<List<E>> copy;

        LiveSet(Supplier<List<E>> copy) {
            this.copy = copy;
        }

        @Override
        public Iterator<E> iterator() {
            return copy.get().iterator();
        }

        @Override
        public Spliterator<E> spliterator() {
            return Spliterators.spliterator(copy.get().toArray(), Spliterator.DISTINCT | Spliterator.ORDERED);
        }

        @Override
        public int size() {
            return copy.get().size();
        }
    }
}
