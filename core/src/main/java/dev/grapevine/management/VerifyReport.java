package dev.grapevine.management;

import java.util.List;

/**
 * What the replicas have found when they compared their contents.
 *
 * @param finished false while the members are at work, with all lists empty
 * @param verified the members that have compared all their values
 * @param unverified those that have failed, or did not finish in time
 */
public record VerifyReport(
        String node, boolean finished, List<String> verified, List<String> unverified, List<Difference> differences) {
    /**
     * @param members those that differ from the majority; all that voted if there is no repair
     * @param repairable whether they repair themselves
     */
    public record Difference(String collection, String key, List<String> members, boolean repairable) {}
}
