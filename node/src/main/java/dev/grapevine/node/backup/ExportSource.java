package dev.grapevine.node.backup;

import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateKey;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Collections that can be exported. Each is named by its key with an empty name. */
interface ExportSource {
    SortedSet<StateKey> collections();

    /** Returns the items from this key on, in order. If a key comes several times, the latest is first. */
    Stream<Item> itemsFrom(StateKey first);

    /** Names it in an error message, before "no collection". */
    String describe();

    /** Returns the collections with these names; without names, all with users' data. */
    default SortedSet<StateKey> select(List<String> names) {
        SortedSet<StateKey> selected = new TreeSet<>(collections());
        selected.removeIf(
                key -> names.isEmpty() ? !Namespaces.isUserData(key) : !names.contains(Namespaces.collectionOf(key)));
        for (String name : names)
            if (selected.stream().map(Namespaces::collectionOf).noneMatch(name::equals))
                throw new IllegalArgumentException(describe() + " no map, set or counter '" + name + "'");
        return selected;
    }
}
