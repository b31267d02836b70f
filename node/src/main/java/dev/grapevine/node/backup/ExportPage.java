package dev.grapevine.node.backup;

import dev.grapevine.state.StateKey;
import java.util.Iterator;
import java.util.List;

/**
 * A part of the text of an export. It ends between two keys.
 *
 * @param next the length of the next key's namespace, a colon, the namespace and the name; empty on the last page
 */
public record ExportPage(String text, long keys, String next) {
    private static final int MAX_CHARS = 1 << 20; // and one more key

    /** @param from the {@link #next} of the page before; empty for the first */
    static ExportPage of(ExportSource source, List<String> names, String from, long nowMillis) {
        StringBuilder text = new StringBuilder(from.isEmpty() ? ExportFormat.HEADER + "\n" : "");
        StateKey first = from.isEmpty() ? null : keyAt(from);
        long keys = 0;
        for (StateKey collection : source.select(names)) {
            if (first != null && collection.namespace().compareTo(first.namespace()) < 0) continue;
            StateKey start = first != null && first.compareTo(collection) > 0 ? first : collection;
            StateKey previous = null;
            for (Iterator<Item> items = source.itemsFrom(start).iterator(); items.hasNext(); ) {
                Item item = items.next().withoutExpired(nowMillis);
                if (item.contents().isEmpty()) continue;
                boolean isEarlier = item.key().equals(previous);
                if (!isEarlier && text.length() >= MAX_CHARS)
                    return new ExportPage(text.toString(), keys, positionOf(item.key()));
                ExportFormat.append(item, isEarlier ? "# earlier: " : "", text);
                if (!isEarlier) keys++;
                previous = item.key();
            }
        }
        return new ExportPage(text.append(ExportFormat.END).append('\n').toString(), keys, "");
    }

    private static String positionOf(StateKey key) {
        return key.namespace().length() + ":" + key.namespace() + key.name();
    }

    private static StateKey keyAt(String position) {
        try {
            int start = position.indexOf(':') + 1;
            int end = start + Integer.parseInt(position, 0, start - 1, 10);
            return StateKey.shared(position.substring(start, end), position.substring(end));
        } catch (IndexOutOfBoundsException | NumberFormatException e) {
            throw new IllegalArgumentException("no page of an export starts at '" + position + "'", e);
        }
    }
}
