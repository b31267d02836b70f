package dev.grapevine.ring;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.OpenRing;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.ring.OwnerTable.Participant;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The members that take part in one ring, according to a member list. Immutable. */
public final class RingMembers {
    static final RingMembers NONE = new RingMembers(0, List.of());

    private static final String WEIGHT_TAG = "weight";
    private static final String ZONE_TAG = "zone";
    private static final Pattern WEIGHT_PATTERN = Pattern.compile("[0-9]{1,9}");
    private static final int MAX_LISTED_NAMES = 10;

    /** A live member and its entry for this ring. */
    record Live(Member member, OpenRing ring) {
        String name() {
            return member.name();
        }
    }

    private final List<Live> live = new ArrayList<>();
    private final List<String> failed = new ArrayList<>();
    private long hash;
    private int expected;

    /** Selects the ring's members from a member list in any order. */
    public RingMembers(long ringId, List<Member> members) {
        for (Member member : members) {
            OpenRing ring = find(member, ringId);
            if (ring != null && member.isLive()) live.add(new Live(member, ring));
            else if (ring != null && member.status() == Status.FAILED) failed.add(member.name());
        }
        live.sort(Comparator.comparing(Live::name));
        failed.sort(null);
        for (Live entry : live) {
            hash = Hash.join(hash, Hash.join(entry.member.identityTag(), entry.ring.weight()));
            expected = Math.max(expected, entry.ring.expected());
        }
    }

    /** Returns the id of the ring with this name. */
    public static long idOf(String ring) {
        return Hash.of(ring) >>> 16;
    }

    static @Nullable OpenRing find(Member member, long ringId) {
        for (OpenRing ring : member.rings()) if (ring.id() == ringId) return ring;
        return null;
    }

    /** Returns the live members, sorted by name. */
    List<Live> live() {
        return live;
    }

    /** Returns a random live member other than this node; null if there is none. */
    @Nullable
    Live randomPeer(RingContext context) {
        if (live.isEmpty()) return null;
        int index = context.random().nextInt(live.size());
        if (live.get(index).name().equals(context.selfName())) index = (index + 1) % live.size();
        return live.get(index).name().equals(context.selfName()) ? null : live.get(index);
    }

    /** Returns the names of the failed members, sorted. */
    List<String> failed() {
        return failed;
    }

    /** Returns a hash of the live processes and their weights. */
    long hash() {
        return hash;
    }

    /** Returns the highest expected size that a live member has set; 0 if none has a quorum. */
    int expected() {
        return expected;
    }

    /** Returns the owners that follow from the member list alone. With a quorum, the voters have the last word. */
    public OwnerTable owners(OwnerTable previous) {
        List<Participant> participants = new ArrayList<>();
        for (Live entry : live)
            if (entry.ring.weight() > 0 && (expected == 0 || entry.ring.expected() > 0))
                participants.add(new Participant(entry.name(), entry.ring.weight(), zone(entry.member)));
        return previous.with(participants);
    }

    /** Returns what is wrong with the settings, seen from a node that expects this size; empty if nothing is. */
    String warning(int ownExpected) {
        for (Live entry : live) {
            if (entry.ring.expected() != ownExpected)
                return "has " + describe(ownExpected) + " here, but " + describe(entry.ring.expected()) + " at "
                        + entry.name() + ": the highest applies, and members without a quorum own nothing";
            Optional<String> error = weightError(entry.member.tags());
            if (error.isPresent())
                return "gives " + entry.name() + " the weight " + entry.ring.weight() + ": " + error.get();
        }
        if (ownExpected > 0 || failed.isEmpty()) return "";
        return "has no quorum, so keys have a second owner if one of these failed members is only partitioned: "
                + list(failed);
    }

    private static String describe(int expected) {
        return expected == 0 ? "no quorum" : "quorum(" + expected + ")";
    }

    /** Lists names for a message. */
    static String list(Collection<String> names) {
        String first = String.join(", ", names.stream().limit(MAX_LISTED_NAMES).toList());
        return names.size() <= MAX_LISTED_NAMES ? first : first + " and " + (names.size() - MAX_LISTED_NAMES) + " more";
    }

    static String zone(@Nullable Member member) {
        return member == null ? "" : member.tags().asMap().getOrDefault(ZONE_TAG, "");
    }

    /** Returns the weight that a member's tags ask for; an invalid one counts as 1. */
    static int weight(Member member) {
        String text = member.tags().asMap().get(WEIGHT_TAG);
        return text == null || weightError(member.tags()).isPresent() ? 1 : Integer.parseInt(text);
    }

    /** Validates the weight tag. Returns the error message; empty if it is valid. */
    public static Optional<String> weightError(Tags tags) {
        String text = tags.asMap().get(WEIGHT_TAG);
        if (text == null || WEIGHT_PATTERN.matcher(text).matches() && Integer.parseInt(text) <= OpenRing.MAX_WEIGHT)
            return Optional.empty();
        return Optional.of("tag weight must be an integer from 0 to " + OpenRing.MAX_WEIGHT + ": \"" + text + "\"");
    }
}
