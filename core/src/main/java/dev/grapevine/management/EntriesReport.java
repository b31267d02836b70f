package dev.grapevine.management;

import java.util.List;

/**
 * A page of a collection's entries in one member's replica. It takes no codec: values are shown as they are stored.
 *
 * @param current false if the replica may lack writes of others
 * @param type empty if the collection has no entries
 * @param total the number of entries on all pages
 * @param digest changes with any of those
 * @param next see {@link Paging}
 */
public record EntriesReport(
        String node,
        boolean current,
        String collection,
        String type,
        List<EntryInfo> entries,
        long total,
        String digest,
        String next) {
    /**
     * One entry. A counter has one, with an empty key.
     *
     * @param version changes with each write
     * @param values several for the siblings in a multi-value map
     */
    public record EntryInfo(String key, String version, List<ValueInfo> values) {}

    /**
     * One value.
     *
     * @param encoding of {@code value}: {@code text} for printable UTF-8, otherwise {@code base64}
     * @param bytes the size of the whole value, even if it is {@code truncated}
     * @param writer the member that wrote it; empty if unknown
     * @param expires in ISO 8601; empty for never
     */
    public record ValueInfo(
            String value, String encoding, int bytes, boolean truncated, String writer, String expires) {}
}
