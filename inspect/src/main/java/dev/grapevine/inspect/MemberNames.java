package dev.grapevine.inspect;

import java.util.List;

/** Names members in a sentence. */
public final class MemberNames {
    private MemberNames() {}

    /** Returns up to three names, or else two and the number of the others. */
    public static String abbreviate(List<String> members) {
        return members.size() <= 3
                ? String.join(", ", members)
                : members.get(0) + ", " + members.get(1) + " and " + (members.size() - 2) + " more";
    }
}
