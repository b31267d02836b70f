package dev.grapevine.node.backup;

import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateKey;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What was set aside up to one moment.
 *
 * @param parts oldest first
 */
record SetAsideSource(String owner, List<SetAsidePart> parts) implements ExportSource {
    @Override
    public SortedSet<StateKey> collections() {
        return parts.stream().map(SetAsidePart::collection).collect(Collectors.toCollection(TreeSet::new));
    }

    @Override
    public Stream<Item> itemsFrom(StateKey first) {
        return parts.reversed().stream()
                .filter(part -> part.collection().namespace().equals(first.namespace()))
                .flatMap(part -> part.items().stream())
                .filter(item -> item.key().compareTo(first) >= 0)
                .sorted(Comparator.comparing(Item::key));
    }

    @Override
    public String describe() {
        return owner + " has set aside";
    }

    /** Returns the latest item of each key in the {@linkplain #select selected} collections. */
    List<Item> latestItems(List<String> names) {
        Map<StateKey, Item> latest = new LinkedHashMap<>();
        for (StateKey collection : select(names))
            itemsFrom(collection).forEachOrdered(item -> latest.putIfAbsent(item.key(), item));
        return List.copyOf(latest.values());
    }

    /** Returns whether a part has a value of a counter that {@link #latestItems} passes over for a later one. */
    boolean hasEarlierCounterValue(SetAsidePart part) {
        return Namespaces.isCounter(part.collection().namespace())
                && part.keys() > 0
                && parts.stream()
                        .anyMatch(later -> later.id() > part.id()
                                && later.keys() > 0
                                && later.collection().equals(part.collection()));
    }

    /** Returns the parts of the collections with these names; all without names. */
    List<SetAsidePart> partsOf(List<String> names) {
        Set<StateKey> selected = names.isEmpty() ? collections() : select(names);
        return parts.stream()
                .filter(part -> selected.contains(part.collection()))
                .toList();
    }
}
