package dev.grapevine.state;

import dev.grapevine.wire.Wire;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Builds the namespace of a collection in {@link StateKey}: its name prefixed with a letter for its type, so that types
 * never collide.
 */
public final class Namespaces {
    /** What the keys of service registrations in node state begin with. */
    public static final String SERVICE_PREFIX = "service/";

    /** The key of a node's own checks in its node state. */
    public static final String NODE_CHECKS = "node-checks";

    /** The map in which agents keep the services of hosts without an agent. */
    public static final String EXTERNAL_SERVICES = "grapevine/external";

    /** The key in node state under which a member announces its size limit. */
    static final String SIZE_LIMIT = "grapevine/state-limit";

    /** The key in node state under which a member announces that it is catching up. */
    static final String LAGGING = "grapevine/state-lag";

    /** The letters of all types. */
    static final String TYPES = "mlcs";

    private Namespaces() {}

    /**
     * Returns whether a key is control data, which has a budget of its own: services, and the collections and keys of node
     * state whose names begin with {@code grapevine/} or {@code grapevine.}.
     */
    public static boolean isControl(StateKey key) {
        if (key.isShared()) return isReserved(key.namespace(), 1);
        String name = key.name();
        return name.startsWith(SERVICE_PREFIX) || name.equals(NODE_CHECKS) || isReserved(name, 0);
    }

    /** Returns whether a collection holds what users have entered, and so belongs in a backup. */
    public static boolean isUserData(StateKey key) {
        return !isControl(key) || collectionOf(key).equals(EXTERNAL_SERVICES);
    }

    /** Returns whether a key of node state is one in which a replica tells the others about itself. It is not persisted. */
    public static boolean isAnnouncement(String name) {
        return name.equals(SIZE_LIMIT) || name.equals(LAGGING);
    }

    /** Returns whether the application does not see a key of node state: it is an announcement, or the service registry's. */
    public static boolean isHidden(String name) {
        return name.startsWith(SERVICE_PREFIX) || name.equals(NODE_CHECKS) || isAnnouncement(name);
    }

    /** Returns whether a key is node state that {@linkplain #isHidden(String) is hidden}. */
    public static boolean isHidden(StateKey key) {
        return !key.isShared() && isHidden(key.name());
    }

    static boolean isAnnouncement(StateKey key) {
        return !key.isShared() && isAnnouncement(key.name());
    }

    private static boolean isReserved(String name, int from) {
        // Every write asks several times, and one character settles it for nearly all names.
        int end = from + "grapevine".length();
        return name.length() > end
                && (name.charAt(end) == '/' || name.charAt(end) == '.')
                && name.startsWith("grapevine", from);
    }

    /** Returns the name of a key's collection without its type, or the owner of node state. */
    public static String collectionOf(StateKey key) {
        return key.isShared() ? key.namespace().substring(1) : key.owner();
    }

    /** Names a key's collection for people, such as {@code map "orders"}. */
    static String describeCollection(StateKey key) {
        String type = key.isShared() ? typeOf(key) : isControl(key) ? "the control data of" : "the node state of";
        return type + " \"" + collectionOf(key) + "\"";
    }

    /** Names the type of a shared key's collection for people. */
    static String typeOf(StateKey key) {
        return isCounter(key.namespace()) ? "counter" : isSet(key) ? "set" : "map";
    }

    /** Returns the namespaces of all types for one name. */
    static List<String> ofAllTypes(String name) {
        return TYPES.chars().mapToObj(type -> (char) type + check(name)).toList();
    }

    static boolean isSet(StateKey key) {
        return hasType(key.namespace(), 's');
    }

    /** Returns the namespace of a multi-value map, which keeps concurrent values as siblings. */
    public static String multiValueMap(String name) {
        return "m" + check(name);
    }

    /** Returns the namespace of an LWW map. */
    public static String lwwMap(String name) {
        return "l" + check(name);
    }

    static boolean isLww(StateKey key) {
        return hasType(key.namespace(), 'l');
    }

    /** Returns the namespace of a PN-counter. */
    public static String counter(String name) {
        return "c" + check(name);
    }

    /** Returns whether a namespace is that of a counter. */
    public static boolean isCounter(String namespace) {
        return hasType(namespace, 'c');
    }

    private static boolean hasType(String namespace, char type) {
        return !namespace.isEmpty() && namespace.charAt(0) == type;
    }

    /** Returns the namespace of an OR-set. */
    public static String set(String name) {
        return "s" + check(name);
    }

    /**
     * Visits a collection's entries, including tombstones. On another thread than the machine's this is no snapshot: a
     * key that is added or removed meanwhile may be missed, or visited twice.
     */
    public static void forEachEntry(StateStore store, String namespace, BiConsumer<StateKey, Entry> action) {
        store.visible.table.forEachInPartitionOf(StateKey.shared(namespace, ""), action);
    }

    /** Visits a key with an empty name for each collection and each node's state, with the consistency of {@link #forEachEntry}. */
    public static void forEachCollection(StateStore store, Consumer<StateKey> action) {
        store.visible.table.forEachPartition(key -> {
            if (!Checkpoint.isKey(key)) action.accept(key);
        });
    }

    /** Returns a sorted copy of a node's state, including tombstones, with the consistency of {@link #forEachEntry}. */
    public static NavigableMap<StateKey, Entry> nodeStateOf(StateStore store, String owner) {
        NavigableMap<StateKey, Entry> entries = new TreeMap<>();
        store.visible.table.forEachInPartitionOf(StateKey.nodeState(owner, ""), entries::put);
        return entries;
    }

    /** Returns whether a collection can have this name, which came from a key. */
    static boolean isName(String name) {
        return !name.isEmpty() && Wire.isValidUnicode(name) && Wire.utf8Size(name) < StateKey.MAX_NAMESPACE_BYTES;
    }

    private static String check(String name) {
        if (name.isEmpty()) throw new IllegalArgumentException("collection name must not be empty");
        if (!Wire.isValidUnicode(name)) throw new IllegalArgumentException("collection name has an unpaired surrogate");
        int bytes = Wire.utf8Size(name);
        if (bytes >= StateKey.MAX_NAMESPACE_BYTES)
            throw new IllegalArgumentException("collection name is " + bytes + " bytes of UTF-8, the limit is "
                    + (StateKey.MAX_NAMESPACE_BYTES - 1));
        return name;
    }
}
