package dev.grapevine;

import java.util.List;

/**
 * The result of {@link ReplicatedState#verify}.
 *
 * @param verified the members that have compared all their values with those of another member, sorted
 * @param unverified the members that have failed, or did not finish in time, sorted. A member waits for the next one in
 *     name order, so the cause may lie with that one
 * @param differences at most 100 from each member
 */
public record Verification(List<String> verified, List<String> unverified, List<Difference> differences) {
    /**
     * A key whose values differ between replicas that have received the same writes.
     *
     * @param collection the name of a map, set or counter, or of the member that owns the node state
     * @param members those that were found to differ from the majority, sorted; all that voted if there is no repair
     * @param isRepairable whether those members repair themselves. If not, write the key again
     */
    public record Difference(String collection, String key, List<String> members, boolean isRepairable) {
        public Difference {
            members = List.copyOf(members);
        }
    }

    public Verification {
        verified = List.copyOf(verified);
        unverified = List.copyOf(unverified);
        differences = List.copyOf(differences);
    }

    /** Returns whether all members were verified, and no difference was found. */
    public boolean isConsistent() {
        return unverified.isEmpty() && differences.isEmpty();
    }
}
