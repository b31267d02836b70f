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

/** The members selected by one tag filter, and their hand-off votes. Shared by all rings with that filter. */
final class RingMembers {
    /** The tag that holds a member's weight. */
    static final String WEIGHT = "weight";

    /** The tag that holds a member's zone. */
    static final String ZONE = "zone";

    private static final int MAX_WEIGHT = 1000;
    private static final Pattern WEIGHT_PATTERN = Pattern.compile("[0-9]{1,9}");

    /**
     * This node's view of the ring's members.
     *
     * @param version of the member list
     * @param hash identifies the view; a view never recurs
     * @param live all live members
     * @param size how many of them match the filter, including those with weight 0
     */
    record View(long version, long hash, OwnerTable owners, List<Member> live, int size) {}

    /**
     * A member's vote in the hand-off protocol, published in its node state.
     *
     * @param generation the member's generation, so that votes of a previous process are ignored
     * @param hash of the member's view
     * @param released whether the member has released all keys that this view assigns to others
     * @param uses whether the member has rings itself, as opposed to only voting for its peers' sake
     */
    record Vote(long generation, long hash, boolean released, boolean uses) {
        String encode() {
            return generation + " " + Long.toHexString(hash) + (released ? " released" : "") + (uses ? " uses" : "");
        }

        static @Nullable Vote parse(@Nullable String text) {
            if (text == null) return null;
            List<String> words = List.of(text.split(" ", -1));
            try {
                return new Vote(
                        Long.parseLong(words.get(0)),
                        Long.parseUnsignedLong(words.get(1), 16),
                        words.contains("released"),
                        words.contains("uses"));
            } catch (NumberFormatException | IndexOutOfBoundsException e) {
                return null;
            }
        }
    }

    private final Grapevine node;
    private final String tag; // key=value; empty for all members
    private final Map<String, Vote> votes = new HashMap<>(); // guarded by RingHandoff; never iterated
    private boolean isOwnVoteUnpublished; // guarded by RingHandoff
    private volatile View view = new View(-1, 0, OwnerTable.EMPTY, List.of(), 0);
    private volatile long stableHash; // hash of the last view that all members agreed on

    RingMembers(Grapevine node, String tag) {
        this.node = node;
        this.tag = tag;
    }

    String tag() {
        return tag;
    }

    /** Returns the current view, cached until the membership changes. */
    View view() {
        View cached = view;
        return cached.version() == node.version() ? cached : rebuild(cached);
    }

    private View rebuild(View before) {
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
            // The incarnation grows when a member refutes a false failure, which keeps views from recurring.
            hash = Hash.join(hash, Hash.of(member.name()));
            hash = Hash.join(hash, Hash.join(member.generation(), member.incarnation()));
            int weight = weight(member);
            if (weight > 0) owners.add(new Participant(member.name(), weight, tag(member, ZONE, "")));
        }
        OwnerTable table = owners.equals(before.owners().participants()) ? before.owners() : new OwnerTable(owners);
        View rebuilt = new View(now.version(), hash, table, live, size);
        view = rebuilt;
        return rebuilt;
    }

    boolean includes(Member member) {
        int equals = tag.indexOf('=');
        return equals < 0
                || tag.substring(equals + 1).equals(member.tags().asMap().get(tag.substring(0, equals)));
    }

    private static String tag(Member member, String key, String defaultValue) {
        return Objects.requireNonNullElse(member.tags().asMap().get(key), defaultValue);
    }

    /**
     * Returns the member's weight. Other versions may publish invalid weights, which all members must interpret alike.
     */
    static int weight(Member member) {
        try {
            return Math.clamp(Long.parseLong(tag(member, WEIGHT, "1")), 0, MAX_WEIGHT);
        } catch (NumberFormatException e) {
            return 1;
        }
    }

    /** Validates the weight tag. Returns the error message; empty if it is valid. */
    static Optional<String> weightError(Tags tags) {
        String text = tags.asMap().get(WEIGHT);
        if (text == null || WEIGHT_PATTERN.matcher(text).matches() && Integer.parseInt(text) <= MAX_WEIGHT)
            return Optional.empty();
        return Optional.of("tag weight must be an integer from 0 to " + MAX_WEIGHT + ": \"" + text + "\"");
    }

    /**
     * Validates this node's own tags.
     *
     * @throws IllegalArgumentException if they are invalid
     */
    static Tags validateTags(Map<String, String> values) {
        Tags tags = Tags.of(values);
        Optional<String> error = weightError(tags);
        if (error.isPresent()) throw new IllegalArgumentException(error.get());
        return tags;
    }

    // ---- votes ----

    void recordVote(String member, @Nullable Vote vote) {
        if (vote == null) votes.remove(member);
        else votes.put(member, vote);
    }

    /** Records this node's own vote. Returns whether it must be published. */
    boolean recordOwnVote(Member self, @Nullable Vote vote) {
        if (!isOwnVoteUnpublished && Objects.equals(vote, voteOf(self))) return false;
        isOwnVoteUnpublished = false;
        recordVote(self.name(), vote);
        return true;
    }

    /** Marks this node's vote as unpublished, after a failed write. */
    void markOwnVoteUnpublished() {
        isOwnVoteUnpublished = true;
    }

    /** Returns the vote of the member's current generation; null if there is none. */
    @Nullable
    Vote voteOf(Member member) {
        Vote last = votes.get(member.name());
        return last != null && last.generation() == member.generation() ? last : null;
    }

    /** Returns whether any other member uses a ring with this filter. */
    boolean isUsedByOthers(View view) {
        for (Member member : view.live()) {
            Vote vote = member.name().equals(node.name()) ? null : voteOf(member);
            if (vote != null && vote.uses()) return true;
        }
        return false;
    }

    /**
     * Returns whether all other members have voted for this view. A member that no longer matches the filter counts
     * until it withdraws its vote, since it may still hold keys.
     *
     * @param released whether they must also have released the keys that this view assigns to others
     */
    boolean othersAgree(View view, boolean released) {
        for (Member member : view.live()) {
            if (member.name().equals(node.name())) continue;
            Vote vote = voteOf(member);
            if (vote == null ? includes(member) : vote.hash() != view.hash() || released && !vote.released())
                return false;
        }
        return true;
    }

    void markStable(long hash) {
        stableHash = hash;
    }

    void markUnstable() {
        stableHash = 0;
    }

    boolean isStable() {
        return stableHash == view().hash();
    }
}
