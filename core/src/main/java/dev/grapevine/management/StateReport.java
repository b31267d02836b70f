package dev.grapevine.management;

import java.util.List;

/**
 * A page of the collections in one member's replica.
 *
 * @param current false if the replica may lack writes of others
 * @param usedBytes of all application data, of which there may be {@code limitBytes}
 * @param total the number of collections on all pages
 * @param next see {@link Paging}
 */
public record StateReport(
        String node,
        boolean current,
        long usedBytes,
        long limitBytes,
        List<CollectionInfo> collections,
        long total,
        String next) {
    /**
     * One collection.
     *
     * @param type {@code lww-map}, {@code multi-value-map}, {@code set}, {@code counter}, or {@code node-state} with its owner as the name
     * @param maxBytes how large it may grow now
     * @param quotaBytes its quota on this member; 0 for none
     * @param internal whether it is control data, which has a budget of its own
     */
    public record CollectionInfo(
            String name, String type, long keys, long bytes, long maxBytes, long quotaBytes, boolean internal) {}
}
