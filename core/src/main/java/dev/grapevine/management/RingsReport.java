package dev.grapevine.management;

import java.util.List;
import java.util.Map;

/**
 * The rings of the cluster, put together from what each of their members says about itself.
 *
 * @param unreachable why a member that was asked has not answered, by name
 */
public record RingsReport(String node, List<RingInfo> rings, Map<String, String> unreachable) {
    /**
     * One ring.
     *
     * @param name {@code #} and a hash of the name if none of its members has answered
     * @param status {@code running}, {@code rebalancing}, {@code degraded} if it is unavailable on some members, {@code stopped} if on all that answered, or {@code unknown}
     * @param expected its normal size if it is exclusive, otherwise 0
     * @param quorum the number of voters that a lease takes; 0 if it is not exclusive or has never run
     * @param arbiter whether it runs with an arbiter, so that its size does not matter and any one voter can drop the others
     * @param ownedShare the sum of the members' shares; below 1 if keys have no known owner
     * @param problems why it is unavailable, and warnings
     * @param keyOwners the members that own the requested key now, with their fencing tokens; 0 if it is not exclusive
     */
    public record RingInfo(
            String name,
            String status,
            int expected,
            int quorum,
            boolean arbiter,
            double ownedShare,
            List<RingMember> members,
            List<String> problems,
            Map<String, Long> keyOwners) {
        /** Returns how many more members must be live before it can start again without an arbiter: a majority of its normal size. */
        public int lackingMembers() {
            int live = members.size() - absentMembers().size();
            return expected == 0 ? 0 : Math.max(0, expected / 2 + 1 - live);
        }

        /** Returns the names of its members that are not live. */
        public List<String> absentMembers() {
            return members.stream()
                    .filter(member -> !List.of("alive", "suspect").contains(member.status()))
                    .map(RingMember::name)
                    .toList();
        }
    }

    /**
     * A member that takes part in a ring, or that the ring still counts on.
     *
     * @param status in the member list; {@code unknown} if that has dropped it
     * @param share of the keys that it owns now, {@code 0..1}; 0 if it has not answered
     * @param problem why it cannot own keys, or has not answered
     */
    public record RingMember(String name, String status, boolean voter, int weight, double share, String problem) {}
}
