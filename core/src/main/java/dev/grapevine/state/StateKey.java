package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.Wire;

/**
 * The name of an entry.
 *
 * @param owner the node that owns this fact; empty for a shared entry
 * @param namespace the collection of a shared entry, at most {@value #MAX_NAMESPACE_BYTES} bytes of UTF-8; empty for a fact
 * @param name within the collection or among the owner's facts, at most {@value #MAX_NAME_BYTES} bytes of UTF-8
 */
public record StateKey(String owner, String namespace, String name) implements Comparable<StateKey> {
    /** Most bytes of a collection's name, including the letter for its kind. */
    public static final int MAX_NAMESPACE_BYTES = 128;

    /** Most bytes of a key. */
    public static final int MAX_NAME_BYTES = 255;

    /**
     * How the names of the facts begin by which members hand over the keys of rings. The whole cluster waits for these
     * facts, so they do not wait behind other writes.
     */
    public static final String RING_PREFIX = "ring/";

    public StateKey {
        check("the owner", owner, Origin.MAX_NODE_BYTES);
        check("the name of a collection", namespace, MAX_NAMESPACE_BYTES);
        check("the key", name, MAX_NAME_BYTES);
        if (owner.isEmpty() == namespace.isEmpty())
            throw new IllegalArgumentException("an entry has an owner or a collection, and not both");
    }

    static final StateKey EXAMPLE = shared("-", "");

    StateKey pass(Fields f) {
        return pass(f, f.string(owner, 0, Origin.MAX_NODE_BYTES));
    }

    /** Passes a key of this owner, empty for a shared entry. */
    StateKey pass(Fields f, String owner) {
        String passedSpace = owner.isEmpty() ? f.string(namespace, 1, MAX_NAMESPACE_BYTES) : "";
        String passedName = f.string(name, 0, MAX_NAME_BYTES);
        if (!f.isReading()) return this;
        return new StateKey(
                owner, passedSpace.equals(namespace) ? namespace : passedSpace, passedName); // share equal texts
    }

    /** A fact of a node. */
    public static StateKey nodeState(String owner, String name) {
        return new StateKey(owner, "", name);
    }

    /** An entry of a collection that any node may write. */
    public static StateKey shared(String namespace, String name) {
        return new StateKey("", namespace, name);
    }

    /** Whether any node may write this entry. */
    public boolean isShared() {
        return owner.isEmpty();
    }

    /** Whether this is a fact whose name begins with {@link #RING_PREFIX}. */
    public boolean isRingKey() {
        return !isShared() && name.startsWith(RING_PREFIX);
    }

    long hash() {
        return Hash.join(Hash.join(Hash.of(owner), Hash.of(namespace)), Hash.of(name));
    }

    private static void check(String what, String text, int max) {
        if (3 * text.length() <= max) return; // no need to count
        int bytes = Wire.utf8Size(text);
        if (bytes > max)
            throw new IllegalArgumentException(what + " has " + bytes + " bytes of UTF-8, the limit is " + max);
    }

    @Override
    public int hashCode() { // a record's own method is slow until the JVM has compiled its callers for good
        return 31 * (31 * owner.hashCode() + namespace.hashCode()) + name.hashCode();
    }

    @Override
    public int compareTo(StateKey other) {
        int order = compare(owner, other.owner);
        if (order == 0) order = compare(namespace, other.namespace);
        return order == 0 ? name.compareTo(other.name) : order;
    }

    private static int compare(String one, String other) {
        return one.equals(other) ? 0 : one.compareTo(other); // mostly the same object
    }

    @Override
    public String toString() {
        return (owner.isEmpty() ? namespace : owner) + "/" + name;
    }
}
