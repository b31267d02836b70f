package dev.grapevine.node.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.node.state.CollectionType;
import dev.grapevine.state.CounterState;
import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.Sibling;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StateStore;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What an export has of one key: its values, without their history.
 *
 * @param key for a counter, the one with an empty name
 * @param contents one for an LWW map or a set, the siblings in a multi-value map, or the windows of a counter
 * @param line where the input has its first value; 0 if it comes from no text
 */
record Item(StateKey key, List<Content> contents, long line) {
    private static final int VALUE_OVERHEAD_BYTES = 128;

    /**
     * One value.
     *
     * @param bytes empty for a set, and a number in decimal for a counter
     * @param deadlineMillis 0 for none
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Content(byte[] bytes, long deadlineMillis) {
        static Content ofCounter(long value, long deadlineMillis) {
            return new Content(Long.toString(value).getBytes(UTF_8), deadlineMillis);
        }

        long number() {
            return Long.parseLong(new String(bytes, UTF_8));
        }
    }

    /** Returns the visible values of an entry of a map or set; there may be none. */
    static Item of(StateKey key, @Nullable Entry entry) {
        if (entry == null || !entry.hasValue()) return new Item(key, List.of(), 0);
        CollectionType type = typeOf(key);
        List<Sibling> visible = switch (type) {
            case MULTI_VALUE_MAP -> entry.liveSiblings();
            case SET -> List.of(Collections.max(entry.liveSiblings(), Comparator.comparingLong(Item::endMillis)));
            default -> List.of(entry.latest());
        };
        return new Item(
                key,
                visible.stream()
                        .map(sibling -> new Content(type.bytesOf(sibling), sibling.deadlineMillis()))
                        .toList(),
                0);
    }

    private static long endMillis(Sibling sibling) {
        return sibling.deadlineMillis() == 0 ? Long.MAX_VALUE : sibling.deadlineMillis();
    }

    static Item ofCounter(StateKey key, Map<Long, Long> valuesByDeadline) {
        List<Content> windows = new ArrayList<>();
        valuesByDeadline.forEach((deadline, value) -> windows.add(Content.ofCounter(value, deadline)));
        return new Item(key, windows, 0);
    }

    /** Returns what a store has of a key or a counter. */
    static Item read(StateStore store, StateKey key) {
        return Namespaces.isCounter(key.namespace())
                ? ofCounter(key, CounterState.valuesByDeadline(store, Namespaces.collectionOf(key)))
                : of(key, store.get(key));
    }

    static CollectionType typeOf(StateKey key) {
        return CollectionType.of(collectionOf(key)).orElseThrow();
    }

    /** Returns whether a key is one of a map, a set or a counter. */
    static boolean isExportable(StateKey key) {
        return key.isShared() && CollectionType.of(collectionOf(key)).isPresent();
    }

    static StateKey collectionOf(StateKey key) {
        return StateKey.shared(key.namespace(), "");
    }

    Item withoutExpired(long nowMillis) {
        return new Item(
                key,
                contents.stream()
                        .filter(content -> content.deadlineMillis == 0 || content.deadlineMillis > nowMillis)
                        .toList(),
                line);
    }

    /** Says where the input has it, as the start of an error message. */
    String where() {
        return line == 0 ? "" : "line " + line + ": ";
    }

    /** Returns the least that a replica counts for its values. */
    long usedBytes() {
        long bytes = 0;
        for (Content content : contents)
            bytes += VALUE_OVERHEAD_BYTES + key.name().length() + content.bytes().length;
        return bytes;
    }
}
