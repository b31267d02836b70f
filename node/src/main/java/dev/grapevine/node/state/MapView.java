package dev.grapevine.node.state;

import dev.grapevine.DecodingException;
import dev.grapevine.state.Namespaces;
import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import org.jspecify.annotations.Nullable;

/**
 * A live, read-only {@link Map} over a replicated collection. A key whose value cannot be decoded counts and is listed, but
 * has neither a value nor an entry.
 */
final class MapView<V> extends AbstractMap<String, V> {
    private final CollectionReader<V> reader;
    private final String prefix; // of the stored names, which the keys lack
    private final boolean omitsHidden;
    private final boolean isCounted; // whether the reader's size is that of this view

    private MapView(CollectionReader<V> reader, String prefix, boolean omitsHidden, boolean isCounted) {
        this.reader = reader;
        this.prefix = prefix;
        this.omitsHidden = omitsHidden;
        this.isCounted = isCounted;
    }

    static <V> Map<String, V> of(CollectionReader<V> reader) {
        return Collections.unmodifiableMap(new MapView<>(reader, "", false, true));
    }

    /** Returns the keys with a prefix; {@code showsHidden} includes {@linkplain Namespaces#isHidden(String) hidden} ones. */
    static <V> Map<String, V> ofNodeState(CollectionReader<V> reader, String prefix, boolean showsHidden) {
        return Collections.unmodifiableMap(
                new MapView<>(reader, prefix, !showsHidden, prefix.isEmpty() && !showsHidden));
    }

    private boolean isShown(String name) {
        return name.startsWith(prefix) && !(omitsHidden && Namespaces.isHidden(name));
    }

    /** Returns the stored name of a key; null if the view cannot have it. */
    private @Nullable String nameOf(@Nullable Object key) {
        if (!(key instanceof String text)) return null;
        String name = prefix.isEmpty() ? text : prefix + text;
        return isShown(name) ? name : null;
    }

    private String keyOf(String name) {
        return name.substring(prefix.length());
    }

    @Override
    public @Nullable V get(@Nullable Object key) {
        String name = nameOf(key);
        try {
            return name == null ? null : reader.get(name);
        } catch (DecodingException | IllegalArgumentException e) { // already reported, or too long to be a key
            return null;
        }
    }

    @Override
    public @Nullable V getOrDefault(@Nullable Object key, @Nullable V defaultValue) {
        V value = get(key);
        return value == null ? defaultValue : value;
    }

    @Override
    public boolean containsKey(@Nullable Object key) {
        String name = nameOf(key);
        try {
            return name != null && reader.contains(name);
        } catch (IllegalArgumentException e) { // too long to be a key
            return false;
        }
    }

    @Override
    public int size() {
        if (isCounted) return reader.size();
        int size = 0;
        for (Iterator<String> names = keySet().iterator(); names.hasNext(); names.next()) size++;
        return size;
    }

    private boolean hasEntry(@Nullable Object entry) {
        if (!(entry instanceof Entry<?, ?> wanted)) return false;
        V value = get(wanted.getKey());
        return value != null && value.equals(wanted.getValue());
    }

    /** The inherited method would let a key that cannot be decoded stand in for any key of the other map. */
    @Override
    public boolean equals(@Nullable Object other) {
        if (this == other) return true;
        if (!(other instanceof Map<?, ?> map) || map.size() != size()) return false;
        int equal = 0;
        for (Entry<?, ?> entry : map.entrySet()) {
            if (!hasEntry(entry)) return false;
            equal++;
        }
        return equal == size();
    }

    @Override
    public int hashCode() {
        return entrySet().hashCode();
    }

    @Override
    public Set<Entry<String, V>> entrySet() {
        return new LiveSet<>() {
            @Override
            public Iterator<Entry<String, V>> iterator() {
                return reader.values(MapView.this::isShown, (name, value) -> Map.entry(keyOf(name), value));
            }

            @Override
            public int size() {
                return MapView.this.size();
            }

            @Override
            public boolean contains(@Nullable Object entry) {
                return hasEntry(entry);
            }
        };
    }

    @Override
    public Set<String> keySet() {
        return new LiveSet<>() {
            @Override
            public Iterator<String> iterator() {
                return reader.names(MapView.this::isShown, MapView.this::keyOf);
            }

            @Override
            public int size() {
                return MapView.this.size();
            }

            @Override
            public boolean contains(@Nullable Object key) {
                return containsKey(key);
            }
        };
    }

    @Override
    public Collection<V> values() {
        return new AbstractCollection<>() {
            @Override
            public Iterator<V> iterator() {
                return reader.values(MapView.this::isShown, (name, value) -> value);
            }

            @Override
            public Spliterator<V> spliterator() {
                return Spliterators.spliteratorUnknownSize(iterator(), Spliterator.CONCURRENT | Spliterator.NONNULL);
            }

            @Override
            public int size() {
                return MapView.this.size();
            }
        };
    }

    /** The default spliterator would promise an exact size, and a stream would fail if the iterator had another. */
    abstract static class LiveSet<E> extends AbstractSet<E> {
        @Override
        public Spliterator<E> spliterator() {
            return Spliterators.spliteratorUnknownSize(
                    iterator(), Spliterator.CONCURRENT | Spliterator.NONNULL | Spliterator.DISTINCT);
        }
    }
}
