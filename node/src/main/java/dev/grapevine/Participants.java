package dev.grapevine;

import dev.grapevine.OwnerTable.Participant;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Tags;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The members that take part in the rings with one tag, and what each of them says about that. All rings with the same
 * tag share this object.
 */
final class Participants {
    /** The name of the tag with a member's weight. */
    static final String WEIGHT = "weight";

    /** The name of the tag with a member's zone. */
    static final String ZONE = "zone";

    private static final int MOST_WEIGHT = 1000;
    private static final Pattern WEIGHTS = Pattern.compile("[0-9]{1,9}");

    /**
     * Who takes part, as this node sees it.
     *
     * @param version of the member list
     * @param hash differs for any two views that differ; no view ever comes back
     * @param live all live members
     * @param size how many of them take part, those with weight 0 included
     */
    record View(long version, long hash, OwnerTable owners, List<Member> live, int size) {}

    /**
     * A member's statement, which it publishes as a fact.
     *
     * @param life the member's generation, so that statements of an earlier process do not count
     * @param hash of the member's view
     * @param released whether the member holds no key that another one owns in this view
     * @param uses whether the member has rings, and does not only answer others that have some
     */
    record Statement(long life, long hash, boolean released, boolean uses) {
        String text() {
            return life + " " + Long.toHexString(hash) + (released ? " released" : "") + (uses ? " uses" : "");
        }

        static @Nullable Statement of(@Nullable String text) {
            if (text == null) return null;
            List<String> words = List.of(text.split(" ", -1));
            try {
                return new Statement(
                        Long.parseLong(words.get(0)),
                        Long.parseUnsignedLong(words.get(1), 16),
                        words.contains("released"),
                        words.contains("uses"));
            } catch (NumberFormatException | IndexOutOfBoundsException unreadable) {
                return null;
            }
        }
    }

    private final Grapevine node;
    private final String tag; // key=value; empty for all members
    private final Map<String, Statement> statements = new HashMap<>(); // guarded by Rings; only looked up
    private boolean isOwnLost; // guarded by Rings
    private volatile View view = new View(-1, 0, OwnerTable.EMPTY, List.of(), 0);
    private volatile long settled; // the hash of the view on which all agreed last

    Participants(Grapevine node, String tag) {
        this.node = node;
        this.tag = tag;
    }

    String tag() {
        return tag;
    }

    /** The present view. This call is cheap unless members have changed. */
    View view() {
        View known = view;
        return known.version() == node.version() ? known : renewed(known);
    }

    private View renewed(View before) {
        Grapevine.Snapshot now = node.snapshot();
        List<Participant> owners = new ArrayList<>();
        List<Member> live = new ArrayList<>();
        int size = 0;
        long hash = 1;
        for (Member member : now.members()) {
            if (!member.isLive()) continue;
            live.add(member);
            if (!includes(member)) continue;
            size++;
            // An incarnation grows when others wrongly declared the member failed, so that no view comes back.
            hash = Hash.join(hash, Hash.of(member.name()));
            hash = Hash.join(hash, Hash.join(member.generation(), member.incarnation()));
            int weight = weight(member);
            if (weight > 0) owners.add(new Participant(member.name(), weight, tag(member, ZONE, "")));
        }
        OwnerTable table = owners.equals(before.owners().participants()) ? before.owners() : new OwnerTable(owners);
        View made = new View(now.version(), hash, table, live, size);
        view = made;
        return made;
    }

    boolean includes(Member member) {
        int equals = tag.indexOf('=');
        return equals < 0
                || tag.substring(equals + 1).equals(member.tags().asMap().get(tag.substring(0, equals)));
    }

    private static String tag(Member member, String key, String otherwise) {
        return Objects.requireNonNullElse(member.tags().asMap().get(key), otherwise);
    }

    /** A member of another version may have any text in its tag. All members must count it alike. */
    static int weight(Member member) {
        try {
            return Math.clamp(Long.parseLong(tag(member, WEIGHT, "1")), 0, MOST_WEIGHT);
        } catch (NumberFormatException unreadable) {
            return 1;
        }
    }

    /** What is wrong with the weight in these tags, as a sentence; empty if nothing. */
    static Optional<String> weightFault(Tags tags) {
        String text = tags.asMap().get(WEIGHT);
        if (text == null || WEIGHTS.matcher(text).matches() && Integer.parseInt(text) <= MOST_WEIGHT)
            return Optional.empty();
        return Optional.of("the tag weight is a whole number from 0 to " + MOST_WEIGHT + ", not \"" + text + "\"");
    }

    /** @throws IllegalArgumentException if this node cannot have these tags */
    static Tags ownTags(Map<String, String> texts) {
        Tags tags = Tags.of(texts);
        Optional<String> fault = weightFault(tags);
        if (fault.isPresent()) throw new IllegalArgumentException(fault.get());
        return tags;
    }

    // ---- statements

    void said(String member, @Nullable Statement statement) {
        if (statement == null) statements.remove(member);
        else statements.put(member, statement);
    }

    /** Notes this node's own statement. Returns whether the node has to publish it. */
    boolean says(Member self, @Nullable Statement statement) {
        if (!isOwnLost && Objects.equals(statement, statement(self))) return false;
        isOwnLost = false;
        said(self.name(), statement);
        return true;
    }

    /** The node could not publish its statement. */
    void lostOwn() {
        isOwnLost = true;
    }

    /** What a live member says at present; null if nothing. */
    @Nullable
    Statement statement(Member member) {
        Statement last = statements.get(member.name());
        return last != null && last.life() == member.generation() ? last : null;
    }

    /** Whether any other member uses a ring with these participants. */
    boolean isUsedByOthers(View view) {
        for (Member member : view.live()) {
            Statement says = member.name().equals(node.name()) ? null : statement(member);
            if (says != null && says.uses()) return true;
        }
        return false;
    }

    /**
     * Whether all other members have this view. A member that no longer takes part counts until it has withdrawn its
     * statement, since it may still hold keys.
     *
     * @param released whether they must also have released the keys that are not theirs in this view
     */
    boolean othersAgree(View view, boolean released) {
        for (Member member : view.live()) {
            if (member.name().equals(node.name())) continue;
            Statement says = statement(member);
            if (says == null ? includes(member) : says.hash() != view.hash() || released && !says.released())
                return false;
        }
        return true;
    }

    void settled(long hash) {
        settled = hash;
    }

    void unsettled() {
        settled = 0;
    }

    boolean isSettled() {
        return settled == view().hash();
    }
}
