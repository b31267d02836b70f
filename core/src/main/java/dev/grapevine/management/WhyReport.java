package dev.grapevine.management;

import java.util.List;
import java.util.Map;

/**
 * Why a member has its status. All members that reach each other give the same report.
 *
 * @param witness the member whose evidence this is: if possible the first that declared a failure itself
 * @param evidence oldest first, by the clock of the witness
 * @param views the members that answered, by the status that they list; {@code unknown} for none
 * @param unreachable why a member that was asked has not answered, by name
 */
public record WhyReport(
        MemberInfo member,
        String witness,
        List<Item> evidence,
        Map<String, List<String>> views,
        Map<String, String> unreachable) {
    public record MemberInfo(String name, String status, String address, Map<String, String> tags) {}

    /** @param at in ISO 8601 */
    public record Item(String at, String status, String message) {}
}
