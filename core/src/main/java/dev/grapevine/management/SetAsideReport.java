package dev.grapevine.management;

import java.util.List;

/** What one member has set aside. */
public record SetAsideReport(String node, List<SetAsideInfo> collections) {
    /**
     * Keys of one collection that were dropped for one reason.
     *
     * @param type as in {@link StateReport.CollectionInfo}
     * @param lostKeys those beyond {@code keys}, which were not kept for lack of memory
     */
    public record SetAsideInfo(String name, String type, long keys, long lostKeys, String reason, String since) {}
}
