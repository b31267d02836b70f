package dev.grapevine.state;

import java.util.List;

/**
 * The result of {@link StateCommand.Verify}.
 *
 * @param verified the members that have compared all that they hold with another one, ascending
 * @param unverified the other members, including failed ones, ascending
 * @param differences ascending by key
 */
public record AuditResult(List<String> verified, List<String> unverified, List<Difference> differences) {
    /**
     * A key whose values differ between replicas that have completed the same updates.
     *
     * @param members those that differ from the outcome of the vote; all voters if it had none
     * @param isRepairable whether the vote had an outcome, which those members adopt
     */
    public record Difference(StateKey key, List<String> members, boolean isRepairable) {}
}
