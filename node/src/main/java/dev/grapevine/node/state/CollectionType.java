package dev.grapevine.node.state;

import dev.grapevine.state.Namespaces;
import dev.grapevine.state.Sibling;
import dev.grapevine.state.StateKey;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** The types of collections, as operators name them. */
public enum CollectionType {
    LWW_MAP,
    MULTI_VALUE_MAP,
    SET,
    COUNTER,
    /** The application's part of a member's own state. Its name is that of the member. */
    NODE_STATE;

    /** Returns the key with an empty name in the collection of this type. */
    public StateKey collection(String name) {
        return switch (this) {
            case LWW_MAP -> StateKey.shared(Namespaces.lwwMap(name), "");
            case MULTI_VALUE_MAP -> StateKey.shared(Namespaces.multiValueMap(name), "");
            case SET -> StateKey.shared(Namespaces.set(name), "");
            case COUNTER -> StateKey.shared(Namespaces.counter(name), "");
            case NODE_STATE -> StateKey.nodeState(name, "");
        };
    }

    /** Returns the type of a {@link #collection}; empty if it is one of a later release. */
    public static Optional<CollectionType> of(StateKey collection) {
        if (!collection.isShared()) return Optional.of(NODE_STATE);
        String name = Namespaces.collectionOf(collection);
        return Arrays.stream(values())
                .filter(type -> !name.isEmpty() && type.collection(name).equals(collection))
                .findFirst();
    }

    /** Returns the value that the application has written. A set has none, and its siblings' bytes are internal. */
    public byte[] bytesOf(Sibling sibling) {
        return this == SET ? new byte[0] : sibling.value().bytes();
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
