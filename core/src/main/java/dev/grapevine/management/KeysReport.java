package dev.grapevine.management;

import java.util.List;
import java.util.Map;

/**
 * The {@linkplain Key#fingerprint fingerprints} of all members' encryption keys.
 *
 * @param unreachable why a member that has not left is missing from {@code members}, by name
 */
public record KeysReport(String node, List<MemberKeys> members, Map<String, String> unreachable) {
    /**
     * The keys of one member, the primary one first.
     *
     * @param persistent whether it stores changes; otherwise it restarts with its {@code initial} keys
     */
    public record MemberKeys(String member, List<String> keys, List<String> initial, boolean persistent) {}
}
