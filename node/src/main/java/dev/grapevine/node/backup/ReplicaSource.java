package dev.grapevine.node.backup;

import dev.grapevine.node.state.Replica;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StateStore;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The collections of this node's replica, as they are while they are read. */
record ReplicaSource(Replica replica) implements ExportSource {
    @Override
    public SortedSet<StateKey> collections() {
        SortedSet<StateKey> collections = new TreeSet<>();
        Namespaces.forEachCollection(replica.store(), key -> {
            if (Item.isExportable(key) && replica.machine().quotas().collectionBytes(key) > 0) collections.add(key);
        });
        return collections;
    }

    @Override
    public Stream<Item> itemsFrom(StateKey first) {
        StateStore store = replica.store();
        if (Namespaces.isCounter(first.namespace())) return Stream.of(Item.read(store, Item.collectionOf(first)));
        List<StateKey> keys = new ArrayList<>();
        Namespaces.forEachEntry(store, first.namespace(), (key, entry) -> {
            if (key.compareTo(first) >= 0) keys.add(key);
        });
        return keys.stream().sorted().distinct().map(key -> Item.read(store, key));
    }

    @Override
    public String describe() {
        return replica.owner() + " has";
    }
}
