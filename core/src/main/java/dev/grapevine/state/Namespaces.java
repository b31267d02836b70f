package dev.grapevine.state;

import dev.grapevine.wire.Wire;
import java.util.NavigableMap;

/**
 * Prefixes the names of collections in {@link StateKey} with a letter for their kind, so that two kinds never share a
 * name.
 */
public final class Namespaces {
    private Namespaces() {}

    /** A map that keeps concurrent values side by side. */
    public static String multiValueMap(String name) {
        return "m" + check(name);
    }

    /** A last-writer-wins map. */
    public static String lwwMap(String name) {
        return "l" + check(name);
    }

    static boolean isLww(StateKey key) {
        return key.namespace().startsWith("l");
    }

    /** A counter. */
    public static String counter(String name) {
        return "c" + check(name);
    }

    /** A set. */
    public static String set(String name) {
        return "s" + check(name);
    }

    /** The entries of a collection, tombstones included; a view. */
    public static NavigableMap<StateKey, Entry> entriesOf(StateStore store, String namespace) {
        return store.entries()
                .subMap(new StateKey("", namespace, ""), true, new StateKey("", namespace + '\0', ""), false);
    }

    /** The facts of a node, tombstones included; a view. */
    public static NavigableMap<StateKey, Entry> nodeStateOf(StateStore store, String owner) {
        return store.entries().subMap(new StateKey(owner, "", ""), true, new StateKey(owner + '\0', "", ""), false);
    }

    private static String check(String name) {
        if (name.isEmpty()) throw new IllegalArgumentException("a collection needs a name");
        int bytes = Wire.utf8Size(name);
        if (bytes >= StateKey.MAX_NAMESPACE_BYTES)
            throw new IllegalArgumentException("the name of a collection has " + bytes
                    + " bytes of UTF-8, the limit is " + (StateKey.MAX_NAMESPACE_BYTES - 1));
        return name;
    }
}
