package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.Wire;

/**
 * The key of an entry.
 *
 * @param owner the node whose node state this is; empty for a shared entry
 * @param namespace the collection of a shared entry, at most {@value #MAX_NAMESPACE_BYTES} bytes of UTF-8; empty for
 *     node state
 * @param name within the collection or node state, at most {@value #MAX_NAME_BYTES} bytes of UTF-8
 */
public record StateKey(String owner, String namespace, String name) implements Comparable<StateKey> {
    /** Maximum size of a namespace, including its type prefix. */
    public static final int MAX_NAMESPACE_BYTES = 128;

    /** Maximum size in bytes of a key. */
    public static final int MAX_NAME_BYTES = 255;

    public StateKey {
        check("owner", owner, Origin.MAX_NODE_BYTES);
        check("collection name", namespace, MAX_NAMESPACE_BYTES);
        check("key", name, MAX_NAME_BYTES);
        if (owner.isEmpty() == namespace.isEmpty())
            throw new IllegalArgumentException("exactly one of owner and namespace must be set");
    }

    static final StateKey PROTOTYPE = shared("-", "");

    StateKey visitFields(Fields f) {
        return visitFields(f, f.string(owner, 0, Origin.MAX_NODE_BYTES));
    }

    /** Visits a key of this owner, which is empty for a shared entry. */
    StateKey visitFields(Fields f, String owner) {
        String visitedNamespace = owner.isEmpty() ? f.string(namespace, 1, MAX_NAMESPACE_BYTES) : "";
        String visitedName = f.string(name, 0, MAX_NAME_BYTES);
        if (!f.isReading()) return this;
        return new StateKey(
                owner,
                visitedNamespace.equals(namespace) ? namespace : visitedNamespace,
                visitedName); // share equal strings
    }

    /** Returns a key in a node's state, which only that node may write. */
    public static StateKey nodeState(String owner, String name) {
        return new StateKey(owner, "", name);
    }

    /** Returns the name, or throws {@link IllegalArgumentException} if no key can have it. */
    public static String checkName(String name) {
        check("key", name, MAX_NAME_BYTES);
        if (!Wire.isValidUnicode(name)) throw new IllegalArgumentException("key has an unpaired surrogate: " + name);
        return name;
    }

    static void checkLength(String name) {
        check("key", name, MAX_NAME_BYTES);
    }

    /** Returns a key in a collection, which any node may write. */
    public static StateKey shared(String namespace, String name) {
        return new StateKey("", namespace, name);
    }

    /** Returns whether any node may write this entry. */
    public boolean isShared() {
        return owner.isEmpty();
    }

    long hash() {
        return Hash.join(Hash.join(Hash.of(owner), Hash.of(namespace)), Hash.of(name));
    }

    private static void check(String field, String text, int max) {
        if (3 * text.length() <= max) return; // no need to count
        int bytes = Wire.utf8Size(text);
        if (bytes > max)
            throw new IllegalArgumentException(field + " is " + bytes + " bytes of UTF-8, the limit is " + max);
    }

    // Hot path: the generated methods are slow until their callers are fully JIT-compiled.
    @Override
    public boolean equals(Object other) {
        return other instanceof StateKey key
                && name.equals(key.name)
                && namespace.equals(key.namespace)
                && owner.equals(key.owner);
    }

    @Override
    public int hashCode() {
        return 31 * (31 * owner.hashCode() + namespace.hashCode()) + name.hashCode();
    }

    @Override
    public int compareTo(StateKey other) {
        int order = compare(owner, other.owner);
        if (order == 0) order = compare(namespace, other.namespace);
        return order == 0 ? name.compareTo(other.name) : order;
    }

    private static int compare(String first, String other) {
        return first.equals(other) ? 0 : first.compareTo(other); // usually the same instance
    }

    @Override
    public String toString() {
        return (owner.isEmpty() ? namespace : owner) + "/" + name;
    }
}
