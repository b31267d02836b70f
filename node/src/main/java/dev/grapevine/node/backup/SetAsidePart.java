package dev.grapevine.node.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.state.StateKey;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Keys of one collection that were set aside together, packed as the log stores them: the header, and then for each key its
 * name and the number of its values, each with its deadline and its bytes. Text and bytes follow their length.
 *
 * @param id ascending with time
 * @param lostKeys how many were not kept
 * @param record all of the above, and the keys
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record SetAsidePart(
        long id, StateKey collection, String reason, long atMillis, long keys, long lostKeys, byte[] record) {
    static SetAsidePart of(
            long id, StateKey collection, String reason, long atMillis, List<Item> items, long lostKeys) {
        byte[] namespace = collection.namespace().getBytes(UTF_8);
        byte[] why = reason.getBytes(UTF_8);
        int size = 2 * Integer.BYTES + namespace.length + why.length + 3 * Long.BYTES;
        for (Item item : items) size += sizeBytes(item);
        ByteBuffer out = ByteBuffer.allocate(size);
        put(namespace, out);
        put(why, out);
        out.putLong(atMillis).putLong(items.size()).putLong(lostKeys);
        for (Item item : items) {
            put(item.key().name().getBytes(UTF_8), out);
            out.putInt(item.contents().size());
            for (Item.Content content : item.contents()) put(content.bytes(), out.putLong(content.deadlineMillis()));
        }
        return new SetAsidePart(id, collection, reason, atMillis, items.size(), lostKeys, out.array());
    }

    static int sizeBytes(Item item) {
        int size = 2 * Integer.BYTES + item.key().name().getBytes(UTF_8).length;
        for (Item.Content content : item.contents()) size += Long.BYTES + Integer.BYTES + content.bytes().length;
        return size;
    }

    /** Decodes a record whose checksum the log has verified. */
    static SetAsidePart decode(long id, byte[] record) {
        return decodeHeader(id, ByteBuffer.wrap(record));
    }

    private static SetAsidePart decodeHeader(long id, ByteBuffer in) {
        StateKey collection = StateKey.shared(text(in), "");
        return new SetAsidePart(id, collection, text(in), in.getLong(), in.getLong(), in.getLong(), in.array());
    }

    List<Item> items() {
        ByteBuffer in = ByteBuffer.wrap(record);
        long count = decodeHeader(id, in).keys;
        List<Item> items = new ArrayList<>();
        while (items.size() < count) {
            StateKey key = StateKey.shared(collection.namespace(), text(in));
            List<Item.Content> contents = new ArrayList<>(1);
            for (int remaining = in.getInt(); remaining > 0; remaining--) {
                long deadlineMillis = in.getLong();
                contents.add(new Item.Content(bytes(in), deadlineMillis));
            }
            items.add(new Item(key, contents, 0));
        }
        return items;
    }

    private static void put(byte[] bytes, ByteBuffer out) {
        out.putInt(bytes.length).put(bytes);
    }

    private static byte[] bytes(ByteBuffer in) {
        byte[] bytes = new byte[in.getInt()];
        in.get(bytes);
        return bytes;
    }

    private static String text(ByteBuffer in) {
        return new String(bytes(in), UTF_8);
    }
}
