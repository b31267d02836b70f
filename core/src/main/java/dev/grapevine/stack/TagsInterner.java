package dev.grapevine.stack;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Tags;
import java.util.LinkedHashMap;

/** Lets members with equal tags share one instance. Most have the same few, which take more heap than the rest of a member. */
final class TagsInterner {
    private static final int MAX_SIZE = 64;

    private final LinkedHashMap<Tags, Tags> recent = new LinkedHashMap<>(4, 0.75f, true);

    /** Returns an equal member. */
    Member intern(Member member) {
        if (member.tags().equals(Tags.NONE)) return member;
        Tags known = recent.putIfAbsent(member.tags(), member.tags());
        if (recent.size() > MAX_SIZE) recent.pollFirstEntry();
        return known == null ? member : member.withTags(known, member.incarnation());
    }
}
