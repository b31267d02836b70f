package dev.grapevine.cli.demo;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.MultiValueMap;
import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.Origin;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StateReplica;
import dev.grapevine.state.VersionVector;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Dynamo's example of concurrent writes (DeCandia et al., SOSP 2007, §4.4): one key of a multi-value map. */
final class ShoppingCart {
    private static final String MAP = "carts";
    private static final StateKey KEY = StateKey.shared(Namespaces.multiValueMap(MAP), "cart");
    private static final String SEPARATOR = ", ";

    /**
     * One state of the key.
     *
     * @param siblings several after concurrent writes
     * @param vector for each node that has written, the latest of its writes that this state includes
     * @param nodes those that have it
     */
    record Version(List<String> siblings, SortedMap<Integer, Long> vector, List<Integer> nodes) {}

    private final @Nullable Entry[] entries;
    private final Map<Origin, Integer> writers = new HashMap<>();

    ShoppingCart(int nodes) {
        entries = new Entry[nodes];
    }

    /** Replaces the siblings that this node has with their union and these items. */
    static void write(Grapevine node, List<String> added) {
        MultiValueMap<String> carts = node.state().multiValueMap(MAP, Codec.STRING);
        MultiValueMap.Read<String> read = carts.get(KEY.name());
        SortedSet<String> items = new TreeSet<>(added);
        for (String sibling : read.values()) items.addAll(List.of(sibling.split(SEPARATOR)));
        if (!items.isEmpty())
            carts.put(KEY.name(), String.join(SEPARATOR, items), read).join();
    }

    /** Notes what a node has. Called on its event loop. */
    synchronized void observe(int node, StateReplica state) {
        entries[node] = state.store().get(KEY);
        writers.put(state.sharedOrigin(), node);
    }

    /** Returns the distinct states among these nodes. */
    synchronized List<Version> versions(IntPredicate isRunning) {
        Map<Entry, Version> versions = new LinkedHashMap<>();
        for (int node = 0; node < entries.length; node++) {
            Entry entry = entries[node];
            if (entry != null && isRunning.test(node))
                versions.computeIfAbsent(entry, this::describe).nodes().add(node);
        }
        return List.copyOf(versions.values());
    }

    private Version describe(Entry entry) {
        SortedMap<Integer, Long> vector = new TreeMap<>();
        VersionVector context = entry.context();
        for (int i = 0; i < context.size(); i++)
            vector.merge(writers.getOrDefault(context.origin(i), -1), context.version(i), Long::sum);
        List<String> siblings = entry.liveSiblings().stream()
                .map(sibling -> new String(sibling.value().bytes(), StandardCharsets.UTF_8))
                .sorted()
                .toList();
        return new Version(siblings, vector, new ArrayList<>());
    }
}
