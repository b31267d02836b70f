package dev.grapevine.state;

import dev.grapevine.wire.Wire;
import java.util.NavigableMap;

/**
 * Builds the namespace of a collection in {@link StateKey}: its name prefixed with a letter for its type, so that types
 * never collide.
 */
public final class Namespaces {
    private Namespaces() {}

    /** Returns the namespace of a multi-value map, which keeps concurrent values as siblings. */
    public static String multiValueMap(String name) {
        return "m" + check(name);
    }

    /** Returns the namespace of an LWW map. */
    public static String lwwMap(String name) {
        return "l" + check(name);
    }

    static boolean isLww(StateKey key) {
        return key.namespace().startsWith("l");
    }

    /** Returns the namespace of a PN-counter. */
    public static String counter(String name) {
        return "c" + check(name);
    }

    static NavigableMap<StateKey, Entry> allCounters(StateStore store) {
        return store.entries().subMap(StateKey.shared("c", ""), true, StateKey.shared("d", ""), false);
    }

    /** Returns the namespace of an OR-set. */
    public static String set(String name) {
        return "s" + check(name);
    }

    /** Returns a view of a collection's entries, including tombstones. */
    public static NavigableMap<StateKey, Entry> entriesOf(StateStore store, String namespace) {
        return store.entries()
                .subMap(new StateKey("", namespace, ""), true, new StateKey("", namespace + '\0', ""), false);
    }

    /** Returns a view of a node's state, including tombstones. */
    public static NavigableMap<StateKey, Entry> nodeStateOf(StateStore store, String owner) {
        return store.entries().subMap(new StateKey(owner, "", ""), true, new StateKey(owner + '\0', "", ""), false);
    }

    private static String check(String name) {
        if (name.isEmpty()) throw new IllegalArgumentException("collection name must not be empty");
        int bytes = Wire.utf8Size(name);
        if (bytes >= StateKey.MAX_NAMESPACE_BYTES)
            throw new IllegalArgumentException("collection name is " + bytes + " bytes of UTF-8, the limit is "
                    + (StateKey.MAX_NAMESPACE_BYTES - 1));
        return name;
    }
}
